"""The parts of `amas.Client` and `amas.Conversation`, one module for each resource of the API.

Each part has the name of the public class that inherits from it. An agent can pass a method to `ctx.step`, which stores
a digest of its `__qualname__`, so that must stay `Client.upload`.
"""
