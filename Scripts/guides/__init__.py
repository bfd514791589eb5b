"""The parts of Scripts/manual."""
