"""A logical clock that orders the events of this process."""

import itertools

tick = itertools.count(1).__next__
