exports.text = "from the layer";
