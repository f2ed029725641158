"""What a turn reads and changes of its conversation."""
