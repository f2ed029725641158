"""Replaces the code of an agent while its task waits in memory."""

from amas.testing import Environment


class Deployment:
    """One task, whose agent can be replaced. Each checkpoint of `do` records its name when it runs."""

    def __init__(self, stack):
        self.effects = []
        self._stack = stack

    def start(self, agent, version="1"):
        self.environment = self._stack.enter_context(Environment(version=version))
        self.deploy(agent)
        self.environment.add(lambda _: self.effects.append("child"), "child")
        self.run = self.environment.submit("agent")
        return self.run

    def deploy(self, agent, version=None):
        """The check does not rely on a new version, so most tests keep the old one."""
        if version:
            self.environment._worker.version = version
        self.environment.add(agent, "agent")

    def do(self, ctx, *names):
        for name in names:
            ctx.step(name, self.effects.append, name)

    async def do_async(self, ctx, *names):
        for name in names:
            await ctx.astep(name, self.effects.append, name)

    def script(self, *lines):
        def agent(ctx):
            for line in lines:
                match line.split():
                    case ["receive", topic]:
                        ctx.receive(topic)
                    case ["approval", name]:
                        ctx.request_approval(name)
                    case ["spawn"]:
                        ctx.spawn("child")
                    case [outer, "around", *inner]:
                        ctx.step(outer, self.script(*" ".join(inner).split(", ")), ctx)
                    case [name]:
                        self.do(ctx, name)

        return agent

    @property
    def has_diverged(self):
        return self.run.status == "failed" and self.run._task.has_diverged

    @property
    def warnings(self):
        return [line["message"] for line in self.run._task.lines if line.get("divergence")]
