// Options of jemalloc, which amas links in place of glibc's allocator. MALLOC_CONF overrides them.
//
// Freed memory goes back to the system within seconds. It is also unmapped, because the memory limit of a tool process
// (RLIMIT_DATA) counts every writable mapping.
const char *malloc_conf = "narenas:4,dirty_decay_ms:2000,muzzy_decay_ms:0,retain:false";
