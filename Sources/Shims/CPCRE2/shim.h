#pragma once
// The library exists once for each size of character; this is the one for UTF-8.
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
