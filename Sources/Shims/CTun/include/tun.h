#pragma once

/// Makes a TUN device of this name, which lasts until the descriptor is closed. Each read or write is one IP packet; neither
/// blocks. Returns the descriptor, or -1 with errno set.
int amas_tun_open(const char *name);
