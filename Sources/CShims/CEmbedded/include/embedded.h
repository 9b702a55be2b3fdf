// The text files that are part of the binary.

/// The name of the file at a place of the list; null behind the last.
const char *atoll_embedded_name(int place);

/// Its text, ended by a zero.
const unsigned char *atoll_embedded_text(int place);
