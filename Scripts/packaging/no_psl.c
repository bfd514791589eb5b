// A stand-in for libpsl, which conda-forge's libcurl links and which would add 14 MB of ICU to the wheel. libcurl asks it only about the
// domains of cookies, and the program never enables cookies. It has no list of public suffixes, and accepts no cookie.
#include <stddef.h>

const void *psl_builtin(void) { return NULL; }
void *psl_latest(const char *file) { return NULL; }
void psl_free(void *list) {}
int psl_check_version_number(int version) { return 0; }
int psl_is_public_suffix(const void *list, const char *domain) { return 1; }
int psl_is_cookie_domain_acceptable(const void *list, const char *host, const char *domain) { return 0; }
