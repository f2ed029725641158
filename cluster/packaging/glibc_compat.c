// The functions of glibc 2.36 that Debian's libraries call, for the packages that run on glibc 2.34.
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

void arc4random_buf(void *buffer, size_t length) {
    char *next = buffer;
    while (length > 0) {
        ssize_t count = getrandom(next, length, 0);
        if (count < 0 && errno == EINTR) continue;
        // The callers cannot handle a failure, and glibc aborts too.
        if (count <= 0) abort();
        next += count;
        length -= (size_t)count;
    }
}

uint32_t arc4random(void) {
    uint32_t number;
    arc4random_buf(&number, sizeof number);
    return number;
}
