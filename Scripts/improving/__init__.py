"""The jobs, the scoring and the peers of Scripts/bench-improve."""
