// Other modules get POSIX through this import, so that only this module names the C library.
@_exported public import Glibc
