// Counts the allocations, syncs, log bytes and SQL statements of an unmodified node. Loaded with LD_PRELOAD.
//
// Each thread owns one slot of a shared file, so counting takes no lock and reading wakes no thread. counters.py creates
// and reads that file, and defines TABLE_PATH, LIBRARY_PATH and SLOT_LIMIT.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

// The alignment keeps threads from sharing a cache line.
struct __attribute__((aligned(128))) slot {
    uint64_t process, thread;
    uint64_t allocations, allocated_bytes, syncs, raft_wal_bytes, postgres_statements;
    // The remaining fields are set when the thread exits. Until then, /proc has them.
    uint64_t wakeups, context_switches, cpu_nanoseconds;
    char name[16];
    _Atomic uint64_t has_exited;
};

static struct {
    _Atomic uint64_t claimed;
    struct slot slots[SLOT_LIMIT];
} *table;

static pthread_key_t exit_key;

static void record_exit(void *argument) {
    struct slot *slot = argument;
    struct rusage usage;
    struct timespec cpu;
    getrusage(RUSAGE_THREAD, &usage);
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu);
    prctl(PR_GET_NAME, slot->name);
    slot->wakeups = usage.ru_nvcsw;
    slot->context_switches = usage.ru_nvcsw + usage.ru_nivcsw;
    slot->cpu_nanoseconds = cpu.tv_sec * 1000000000ull + cpu.tv_nsec;
    slot->has_exited = 1;
}

__attribute__((constructor)) static void map_table(void) {
    int file = open(TABLE_PATH, O_RDWR | O_CLOEXEC);
    void *mapping = file < 0 ? MAP_FAILED : mmap(NULL, sizeof *table, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (mapping == MAP_FAILED || pthread_key_create(&exit_key, record_exit) != 0) {
        perror("cannot map the counters in " TABLE_PATH);
        _exit(EXIT_FAILURE);
    }
    close(file);
    table = mapping;
}

static struct slot *thread_slot(void) {
    // Other TLS models may call malloc on first access.
    static __thread struct slot *slot __attribute__((tls_model("initial-exec")));
    // Receives the counts before the table is mapped, and once it is full. The reader rejects a full table.
    static struct slot discarded;
    if (slot) return slot;
    if (!table) return &discarded;
    uint64_t index = atomic_fetch_add(&table->claimed, 1);
    slot = index < SLOT_LIMIT ? &table->slots[index] : &discarded;
    slot->process = getpid();
    slot->thread = gettid();
    pthread_setspecific(exit_key, slot);
    return slot;
}

static bool path_ends_with(int descriptor, const char *suffix) {
    char link[32], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    ssize_t start = readlink(link, path, sizeof path) - (ssize_t)strlen(suffix);
    return start >= 0 && memcmp(path + start, suffix, strlen(suffix)) == 0;
}

static void count_allocation(size_t bytes) {
    struct slot *slot = thread_slot();
    slot->allocations += 1;
    slot->allocated_bytes += bytes;
}

// A spare segment is zero-filled once per 64 MiB of log, so one run would include it and the next would not.
static void count_sync(int descriptor) {
    if (!path_ends_with(descriptor, ".spare")) thread_slot()->syncs += 1;
}

static void count_write(int descriptor, size_t bytes) {
    if (path_ends_with(descriptor, ".wal")) thread_slot()->raft_wal_bytes += bytes;
}

static void count_statement(void) { thread_slot()->postgres_statements += 1; }

// Defines a function that runs `count` and then calls the definition that it hides: that of jemalloc, glibc or libpq.
#define INTERPOSE(result, name, parameters, arguments, count) \
    result name parameters {                                  \
        static __typeof__(name) *_Atomic next;                \
        if (!next) next = dlsym(RTLD_NEXT, #name);            \
        count;                                                \
        return next arguments;                                \
    }

INTERPOSE(void *, malloc, (size_t size), (size), count_allocation(size))
INTERPOSE(void *, calloc, (size_t items, size_t size), (items, size), count_allocation(items * size))
INTERPOSE(void *, realloc, (void *old, size_t size), (old, size), count_allocation(size))
INTERPOSE(void *, memalign, (size_t alignment, size_t size), (alignment, size), count_allocation(size))
INTERPOSE(void *, aligned_alloc, (size_t alignment, size_t size), (alignment, size), count_allocation(size))
INTERPOSE(int, posix_memalign, (void **block, size_t alignment, size_t size), (block, alignment, size),
          count_allocation(size))

// C++'s operator new and new[]. Those of libstdc++ call malloc, but those of jemalloc do not.
void *_Znwm(size_t size) {
    void *block = malloc(size);
    if (!block) abort();
    return block;
}

void *_Znam(size_t size) { return _Znwm(size); }

INTERPOSE(int, fsync, (int file), (file), count_sync(file))
INTERPOSE(int, fdatasync, (int file), (file), count_sync(file))
INTERPOSE(ssize_t, pwrite, (int file, const void *bytes, size_t size, off_t offset), (file, bytes, size, offset),
          count_write(file, size))

INTERPOSE(int, PQsendQuery, (void *connection, const char *sql), (connection, sql), count_statement())
INTERPOSE(int, PQsendQueryParams,
          (void *connection, const char *sql, int count, void *types, void *values, int *lengths, int *formats, int format),
          (connection, sql, count, types, values, lengths, formats, format), count_statement())
INTERPOSE(int, PQsendQueryPrepared,
          (void *connection, const char *name, int count, void *values, int *lengths, int *formats, int format),
          (connection, name, count, values, lengths, formats, format), count_statement())

struct thread_start {
    void *(*body)(void *);
    void *argument;
};

static void *run_thread(void *argument) {
    struct thread_start start = *(struct thread_start *)argument;
    free(argument);
    thread_slot();
    return start.body(start.argument);
}

// Gives a slot also to a thread that never allocates, so that its context switches are counted.
int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*body)(void *), void *argument) {
    struct thread_start *start = malloc(sizeof *start);
    if (!start) return EAGAIN;
    *start = (struct thread_start){body, argument};
    __typeof__(pthread_create) *next = dlsym(RTLD_NEXT, "pthread_create");
    int error = next(thread, attributes, run_thread, start);
    if (error) free(start);
    return error;
}

// A node does not pass its environment to its tool processes, so this adds LD_PRELOAD again.
int posix_spawn(pid_t *child, const char *path, const posix_spawn_file_actions_t *actions,
                const posix_spawnattr_t *attributes, char *const arguments[], char *const environment[]) {
    size_t count = 0;
    while (environment[count]) count += 1;
    char *extended[count + 2];
    extended[0] = "LD_PRELOAD=" LIBRARY_PATH;
    memcpy(extended + 1, environment, (count + 1) * sizeof *environment);
    __typeof__(posix_spawn) *next = dlsym(RTLD_NEXT, "posix_spawn");
    return next(child, path, actions, attributes, arguments, extended);
}
