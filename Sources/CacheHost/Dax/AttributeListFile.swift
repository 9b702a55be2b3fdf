final class AttributeListFile { init(path: String) {} }
