"""The benchmark of self-teaching without given solutions; README.md has the method."""
