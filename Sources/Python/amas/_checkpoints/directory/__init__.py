"""`ctx.directory`: a directory on the worker's disk whose changes commit with checkpoints."""
