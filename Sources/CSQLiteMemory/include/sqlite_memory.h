// Declares nothing: a program that links this target has an SQLite that counts its memory.
#pragma once
