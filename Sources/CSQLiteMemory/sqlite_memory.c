#include "sqlite_memory.h"

#include <sqlite3.h>

// The limit on a query's memory needs the count, and Apple builds SQLite with SQLITE_DEFAULT_MEMSTATUS=0. It can be turned on only before
// SQLite's first use. If that is past, the call fails, and SQLiteRunner finds no count and refuses to run queries.
__attribute__((constructor)) static void count_memory(void) { (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 1); }
