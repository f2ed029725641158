"""The objects that `amas.Client` returns."""
