"""The parts of Scripts/reference."""
