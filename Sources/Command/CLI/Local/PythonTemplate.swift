struct PythonTemplate: AgentTemplate {
    let agentID: String

    var documents: [TaskArtifacts.Document] {
        [
            TaskArtifacts.Document(name: "agent.py", content: agent),
            TaskArtifacts.Document(name: "test_agent.py", content: test),
        ]
    }

    func instructions(directory: String) -> String {
        """
        Created \(directory)/agent.py and \(directory)/test_agent.py. They need the Python package amas-sdk: install
        its wheel, or Sources/Python of the AMAS repository, with pip.

          cd \(directory.shellQuoted)
          python3 -m unittest   # needs no cluster
          python3 agent.py      # starts a worker for AMAS_URL, or else for a running amas dev
        """
    }

    private var agent: String {
        #"""
        """A durable agent. `python agent.py` starts its worker."""

        import os
        import random

        import amas

        # A task stays with the version that has started it. Give each release its own.
        # With run_ahead, an agent does not wait for the commit of a checkpoint that has read_only=True.
        worker = amas.Worker("\#(agentID)", version=os.environ.get("AMAS_VERSION", "1"), run_ahead=True)


        def choose_greeting() -> str:
            return random.choice(["Hello", "Hi", "Welcome"])


        @worker.agent("\#(agentID)")
        def greet(ctx: amas.Context) -> str:
            # After a crash, the agent runs again from its first line, and each finished checkpoint returns its stored value.
            # So put whatever is random, costly or has an effect into ctx.step.
            greeting = ctx.step("greeting", choose_greeting)
            text = f"{greeting}, {ctx.parameters.get('name', 'world')}!"
            ctx.emit(text)
            return text


        if __name__ == "__main__":
            worker.run()

        """#
    }

    private var test: String {
        #"""
        import unittest

        from amas.testing import Environment

        from agent import worker


        class AgentTest(unittest.TestCase):
            def test_it_survives_a_crash_after_every_checkpoint(self):
                with Environment(worker, interrupt=True, explicit=True) as env:
                    run = env.submit("\#(agentID)", {"name": "Ada"})
                    self.assertEqual(run.result(), f"{run.checkpoints['greeting']}, Ada!")

        """#
    }
}
