"""The trial of `export --onnx`, which Scripts/onnx starts."""
