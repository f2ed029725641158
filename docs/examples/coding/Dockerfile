# Copy the wheel of amas-sdk into this directory, and then:
#   docker build --target coder -t coder:v1 .
#   docker build --target publisher -t publisher:v1 .

FROM docker.io/library/python:3.13-slim-bookworm AS base
RUN apt-get update && apt-get install -y --no-install-recommends git tini && rm -rf /var/lib/apt/lists/*
COPY amas_sdk-*.whl /tmp/amas/
RUN pip install --no-cache-dir /tmp/amas/*.whl && rm -r /tmp/amas && useradd --uid 10001 --home-dir /tmp worker
# Tini has the key in its environment. Linux hides that from the user's processes if they cannot read the program.
RUN chmod 0711 /usr/bin/tini
WORKDIR /app
ENTRYPOINT ["tini", "--"]

FROM base AS publisher
COPY publisher.py ./
USER 10001:10001
CMD ["python", "publisher.py"]

FROM base AS coder
# The package contains Claude Code. Also install here what the tests of your repositories need.
RUN pip install --no-cache-dir --no-deps --target /opt/claude claude-agent-sdk==0.2.205 && \
    ln -s /opt/claude/claude_agent_sdk/_bundled/claude /usr/local/bin/claude
COPY coder.py ./
ENV AMAS_DIRECTORY_ROOT=/tmp/directories
USER 10001:10001
# The coding agent can write to the home directory. With -I, a restarted worker imports nothing from there.
CMD ["python", "-I", "coder.py"]
