#define _GNU_SOURCE
#include "ThreadStop.h"

#include <errno.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

static const int system_call_stop = SIGTRAP | 0x80;

int amas_thread_halt(int32_t thread) {
  if (ptrace(PTRACE_SEIZE, thread, 0, (void *)PTRACE_O_TRACESYSGOOD) != 0) return errno;
  if (ptrace(PTRACE_INTERRUPT, thread, 0, 0) != 0) return errno;
  while (1) {
    int status;
    while (waitpid(thread, &status, __WALL) < 0) {
      if (errno != EINTR) return errno;
    }
    if (!WIFSTOPPED(status)) return ESRCH;
    long pending_signal = 0;
    if (WSTOPSIG(status) == system_call_stop) {
      struct __ptrace_syscall_info call;
      if (ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof call, &call) < 0) return errno;
      if (call.op == PTRACE_SYSCALL_INFO_ENTRY && call.entry.nr == SYS_fdatasync) return 0;
    } else if (status >> 16 != PTRACE_EVENT_STOP) {
      pending_signal = WSTOPSIG(status);
    }
    if (ptrace(PTRACE_SYSCALL, thread, 0, pending_signal) != 0) return errno;
  }
}

void amas_thread_release(int32_t thread) { ptrace(PTRACE_DETACH, thread, 0, 0); }
