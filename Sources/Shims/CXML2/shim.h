#pragma once
#include <libxml/xmlversion.h>
// Debian's libxml2 would bring in the headers of ICU, which Foundation has, too, in another version. They only describe
// encodings inside libxml2, which nobody here looks at.
#undef LIBXML_ICU_ENABLED
#include <libxml/HTMLparser.h>
#include <libxml/parser.h>
#include <libxml/tree.h>
