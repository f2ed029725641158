"""Makes the agents of other frameworks durable. The manual is docs/frameworks.md in the repository."""
