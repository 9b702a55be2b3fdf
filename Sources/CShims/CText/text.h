// Sixteen bytes of a text in one step, in the vector types of clang and gcc: what Swift makes of
// comparisons of its own vectors goes byte by byte.
#include <stdbool.h>
#include <string.h>

typedef unsigned char AtollBytes __attribute__((vector_size(16)));

static inline AtollBytes atoll_load(const void *text) {
    AtollBytes bytes;
    memcpy(&bytes, text, sizeof bytes);
    return bytes;
}

static inline bool atoll_none(AtollBytes found) {
    unsigned long long halves[2];
    memcpy(halves, &found, sizeof halves);
    return (halves[0] | halves[1]) == 0;
}

/// Whether JSON may have the bytes in a string as they are.
static inline bool atoll_is_plain(const void *text) {
    AtollBytes bytes = atoll_load(text);
    return atoll_none((AtollBytes)((bytes < 0x20) | (bytes == '"') | (bytes == '\\')));
}

/// The same, and all of them are ASCII.
static inline bool atoll_is_plain_ascii(const void *text) {
    AtollBytes bytes = atoll_load(text);
    return atoll_none(
        (AtollBytes)((bytes < 0x20) | (bytes == '"') | (bytes == '\\')) | (bytes & 0x80));
}

/// Whether a header's value may have the bytes, tabs left out.
static inline bool atoll_is_field_content(const void *text) {
    AtollBytes bytes = atoll_load(text);
    return atoll_none((AtollBytes)((bytes < 0x20) | (bytes == 0x7F)));
}

/// The first of some bytes that is `byte`; null when none is.
static inline const void *atoll_find(const void *text, int byte, size_t count) {
    return memchr(text, byte, count);
}
