"""The benchmark of self-teaching without given solutions; docs/background/measuring-practice.md has the method."""
