"""Turns the OpenAPI description into entries: operations, parameters, fields and their values.

References are resolved, because the names of schemas are not part of the public surface.
"""

from . import entry


class Description:
    def __init__(self, document):
        self.document = document

    def resolve(self, reference):
        value = self.document
        for name in reference.split("/")[1:]:
            value = value[name]
        return value

    def details(self, schema, path, is_input, parents=()):
        """Yields (path, detail) for each type and value, and for each input that may be omitted."""
        if reference := schema.get("$ref"):
            if reference not in parents:
                target = self.resolve(reference)
                yield from self.details(target, path, is_input, (*parents, reference))
            return
        kind = schema.get("type", "null" if "anyOf" in schema or "oneOf" in schema else "any")
        # As in the entries of the kind "json", null is compatible with every type.
        if kind != "null":
            yield path, "number" if kind == "integer" else kind
        yield from ((path, f"= {value}") for value in schema.get("enum", []))
        children = [(path, choice) for choice in schema.get("anyOf", [])]
        for name, reference in schema.get("discriminator", {}).get("mapping", {}).items():
            children.append((f"{path}({name})", {"$ref": reference}))
        for name, member in schema.get("properties", {}).items():
            children.append((f"{path}.{name}", member))
            if is_input and name not in schema["required"]:
                yield f"{path}.{name}", "optional"
        for keyword, suffix in (("items", "[]"), ("additionalProperties", ".*")):
            if keyword in schema:
                children.append((path + suffix, schema[keyword]))
        for child_path, child in children:
            yield from self.details(child, child_path, is_input, parents)

    def operation(self, operation):
        yield "operationId", operation["operationId"]
        if not operation.get("x-loopback-only"):
            yield "callers", "any"
        for parameter in operation.get("parameters", []):
            path = f"{parameter['in']}.{parameter['name']}"
            yield from self.details(parameter["schema"], path, is_input=True)
            if not parameter["required"]:
                yield path, "optional"
        # The errors of all operations share one schema, which the tour observes.
        messages = {"request": operation.get("requestBody", {}), **operation["responses"]}
        for name, message in messages.items():
            for content in message.get("content", {}).values():
                yield from self.details(content["schema"], name, is_input=name == "request")


def entries(document):
    description = Description(document)
    return {
        entry("openapi", f"{method.upper()} {path}", *detail)
        for path, operations in document["paths"].items()
        for method, operation in operations.items()
        for detail in description.operation(operation)
    }
