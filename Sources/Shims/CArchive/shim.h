#pragma once
#include <archive.h>
#include <archive_entry.h>
#include <locale.h>
#include <stddef.h>

// libarchive gives names as the locale of the calling thread writes them, and none at all where that has no letters for them. That of
// a program which has not chosen one is plain ASCII.

/// From here on the calling thread reads and writes names as UTF-8. Returns what `amas_archive_names_end` needs.
static inline void *amas_archive_names_begin(void)
{
    locale_t names = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    return names == (locale_t)0 ? NULL : (void *)uselocale(names);
}

static inline void amas_archive_names_end(void *before)
{
    if (before != NULL) freelocale(uselocale((locale_t)before));
}
