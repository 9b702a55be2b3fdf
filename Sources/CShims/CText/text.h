// Scans text sixteen bytes at a time, with the vector types of clang and gcc. Swift compiles
// comparisons of its own vectors byte by byte.
#include <string.h>

// The bytes are signed, so those above ASCII are negative.
typedef signed char AtollBytes __attribute__((vector_size(16)));

static inline AtollBytes atoll_load(const signed char *text) {
    AtollBytes bytes;
    memcpy(&bytes, text, sizeof bytes);
    return bytes;
}

/// Returns the index of the first true lane of a comparison, or 16.
static inline long atoll_first(AtollBytes found) {
#ifdef __SSE2__
    int mask = __builtin_ia32_pmovmskb128((char __attribute__((vector_size(16))))found);
    return mask ? __builtin_ctz(mask & 0xFFFF) : 16;
#else
    unsigned long long halves[2];
    memcpy(halves, &found, sizeof halves);
    if (halves[0]) return __builtin_ctzll(halves[0]) / 8;
    return halves[1] ? 8 + __builtin_ctzll(halves[1]) / 8 : 16;
#endif
}

/// Returns the first offset in [start, end) whose byte passes `test`, or `end`.
static inline __attribute__((always_inline)) long atoll_scan(
    const signed char *text, long start, long end, AtollBytes (*test)(AtollBytes)) {
    long at = start;
    while (end - at >= 16) {
        long lane = atoll_first(test(atoll_load(text + at)));
        if (lane < 16) return at + lane;
        at += 16;
        // A run that has lasted 64 bytes is probably long, so test four blocks at once.
        if (at - start != 64) continue;
        for (; end - at >= 64; at += 64) {
            AtollBytes low = test(atoll_load(text + at)) | test(atoll_load(text + at + 16));
            AtollBytes high = test(atoll_load(text + at + 32)) | test(atoll_load(text + at + 48));
            if (atoll_first(low | high) < 16) break;
        }
    }
    // The last block overlaps bytes that have already failed the test.
    if (at > start) return end - 16 + atoll_first(test(atoll_load(text + end - 16)));
    while (at < end && !test((AtollBytes){text[at]})[0]) at++;
    return at;
}

static inline AtollBytes atoll_test_escape(AtollBytes bytes) {
    return (AtollBytes)(((bytes & ~0x1F) == 0) | (bytes == '"') | (bytes == '\\'));
}

static inline AtollBytes atoll_test_escape_or_multibyte(AtollBytes bytes) {
    return (AtollBytes)((bytes < 0x20) | (bytes == '"') | (bytes == '\\'));
}

static inline AtollBytes atoll_test_control(AtollBytes bytes) {
    return (AtollBytes)(((bytes & ~0x1F) == 0) | (bytes == 0x7F));
}

static inline AtollBytes atoll_test_word_end(AtollBytes bytes) {
    return (AtollBytes)((((bytes | 0x20) < 'a') | ((bytes | 0x20) > 'z')) & (bytes != '-'));
}

static inline AtollBytes atoll_test_scope_separator(AtollBytes bytes) {
    return (AtollBytes)((bytes == '/') | (bytes == ',') | (bytes == ' '));
}

/// Finds a byte that a JSON string must escape.
static inline long atoll_find_escape(const void *text, long start, long end) {
    return atoll_scan(text, start, end, atoll_test_escape);
}

/// Finds a byte that a JSON string must escape, or that is not ASCII.
static inline long atoll_find_escape_or_multibyte(const void *text, long start, long end) {
    return atoll_scan(text, start, end, atoll_test_escape_or_multibyte);
}

/// Finds an ASCII control character.
static inline long atoll_find_control(const void *text, long start, long end) {
    return atoll_scan(text, start, end, atoll_test_control);
}

/// Finds a byte that is neither an ASCII letter nor a hyphen.
static inline long atoll_find_word_end(const void *text, long start, long end) {
    return atoll_scan(text, start, end, atoll_test_word_end);
}

/// Finds a slash, comma or space, which end the parts of a credential scope.
static inline long atoll_find_scope_separator(const void *text, long start, long end) {
    return atoll_scan(text, start, end, atoll_test_scope_separator);
}

/// Finds `byte`.
static inline long atoll_find(const void *text, long start, long end, unsigned char byte) {
    const char *found = start < end ? memchr((const char *)text + start, byte, end - start) : NULL;
    return found ? found - (const char *)text : end;
}
