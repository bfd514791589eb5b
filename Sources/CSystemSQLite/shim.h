#pragma once
#include <sqlite3.h>

// Says that SQLite has to copy a bound value; the macro is a cast, which Swift does not import.
static inline sqlite3_destructor_type csqlite_transient(void) { return SQLITE_TRANSIENT; }
