"""Filters and projections of Query and Scan, as expressions and as legacy conditions."""
from facts.fact import ABSENT, INVALID, answered, refused
from facts.reads import equal, item, operand, put, query, scan, sorts, table, typed

TABLES = {"texts": table("pk:S sk:S", ""), "seen": table("pk:S sk:S", "")}
FILTER = "Invalid FilterExpression: "
PROJECTION = "Invalid ProjectionExpression: "
SS, NS, BS, NULL = {"SS": ["a", "b"]}, {"NS": ["1", "2"]}, {"BS": ["eA==", "eQ=="]}, {"NULL": True}


def chain(count, last="a = :v"):
    """As many comparisons joined by AND, which are one operator less than twice as many."""
    return " AND ".join(["a = :v"] * (count - 1) + [last])


def among(count):
    """An IN of as many operands, and their values."""
    names = [f"w{n}" for n in range(count)]
    return f"a IN ({', '.join(f':{name}' for name in names)})", dict.fromkeys(names, "w")


def operands(operator, path):
    return FILTER + "The first operand must be distinct from the remaining operands for this " \
        f"operator or function; operator: {operator}, first operand: [{path}]"


def bounds(problem, low, high):
    return FILTER + f"The BETWEEN operator requires {problem}; lower bound operand: " \
        f"AttributeValue: {{{low}}}, upper bound operand: AttributeValue: {{{high}}}"


REDUNDANT = FILTER + "The expression has redundant parentheses;"
TOO_LONG = "Expression size has exceeded the maximum allowed size;"
SCALAR = "Key attributes must be scalars; list random access '[]' and map lookup '.' are not " \
    "allowed: Key: pk"
REFUSED = [
    refused(what, "Scan", scan(FilterExpression=expression, **values), message)
    for what, expression, values, message in (
        ("IN with 101 operands", among(101)[0], among(101)[1],
         FILTER + "The IN operator is provided with too many operands; number of operands: 101"),
        ("IN with no operands", "a IN ()", {}, FILTER + 'Syntax error; token: ")", near: "()"'),
        ("an attribute compared with itself", "qty <> qty", {}, operands("<>", "qty")),
        ("an attribute compared with itself behind an OR", "(a = :v) OR (qty > qty)", {"v": "A"},
         operands(">", "qty")),
        ("a path in itself", "begins_with(info.label, info.label)", {},
         operands("begins_with", "info, label")),
        ("a path of the type that it names", "attribute_type(info.label, info.label)", {},
         operands("attribute_type", "info, label")),
        ("bounds of two types", "a BETWEEN :lo AND :hi", {"lo": 10, "hi": "25"},
         bounds("same data type for lower and upper bounds", "N:10", "S:25")),
        ("bounds the wrong way round", "a BETWEEN :hi AND :lo", {"lo": 10, "hi": 25},
         bounds("upper bound to be greater than or equal to lower bound", "N:25", "N:10")),
        ("bytes as bounds the wrong way round", "a BETWEEN :hi AND :lo",
         {"lo": b"AQ==", "hi": b"gA=="},
         bounds("upper bound to be greater than or equal to lower bound", "B:gA==", "B:AQ==")),
        ("sets as bounds", "a BETWEEN :v AND :v", {"v": BS}, operand("BETWEEN", "BS", FILTER)),
        *((f"{operator} with a value of type {kind}", f"a {operator} :v", {"v": value},
           operand(operator, kind, FILTER))
          for operator, kind, value in (
              ("<", "BOOL", True), (">", "NULL", NULL), ("<=", "NULL", NULL), (">=", "BOOL", True),
              ("<", "SS", SS), (">", "NS", NS), ("<", "BS", BS))),
        ("begins_with a number", "begins_with(a, :v)", {"v": 1},
         operand("begins_with", "N", FILTER)),
        ("begins_with a boolean", "begins_with(a, :v)", {"v": True},
         operand("begins_with", "BOOL", FILTER)),
        *((f"redundant parentheses, {expression}", expression, {"v": "A"}, REDUNDANT)
          for expression in (
              "((a = :v))", "((NOT a = :v))", "((a = :v)) AND b = :v", "((begins_with(a, :v)))")),
        ("a filter that ends after AND", "a = :v AND", {"v": "x"},
         FILTER + 'Syntax error; token: "<EOF>", near: "AND"'),
        ("a filter that ends after the AND behind BETWEEN", "a BETWEEN :v AND :v AND", {"v": 1},
         FILTER + 'Syntax error; token: "<EOF>", near: "AND"'),
        ("a filter with AND twice", "a = :v AND AND b = :v", {"v": "x"},
         FILTER + 'Syntax error; token: "AND", near: "AND AND b"'),
        # The service lists the types that there are in an order of its own.
        ("a type that there is not", "attribute_type(a, :t)", {"t": "XX"}, None),
        ("a type in small letters", "attribute_type(a, :t)", {"t": "n"}, None),
        *((f"{operator} with a value of type {kind}", f"a {operator} :v", {"v": value},
           operand(operator, kind, FILTER))
          for operator, kind, value in (
              ("<=", "L", {"L": [{"S": "x"}]}), (">", "M", {"M": {"a": {"S": "1"}}}))),
        ("an empty filter", "", {}, FILTER + "The expression can not be empty;"),
        ("an undefined value", "a = :missing", {},
         FILTER + "An expression attribute value used in expression is not defined; "
         "attribute value: :missing"),
        ("names of functions are in small letters", "Size(a) = :n", {"n": 3},
         FILTER + "Invalid function name; function: Size"),
        ("a filter of 301 operators", chain(151), {"v": "v"},
         FILTER + "The expression contains too many operators; operator count: 301"),
        ("IN is one operator, and the 301st", chain(151, among(100)[0]),
         {"v": "v", **among(100)[1]},
         FILTER + "The expression contains too many operators; operator count: 301"),
        ("a filter of 4,097 bytes", "a" * 4_092 + " = :v", {"v": "x"},
         FILTER + TOO_LONG),
        *((f"a path into a key, {expression}", expression, {}, SCALAR)
          for expression in ("attribute_exists(pk.foo)", "attribute_exists(pk[0])")),
        ("a path into a key compared", "pk.foo = :v", {"v": "x"}, SCALAR))
] + [
    refused("an attribute compared with itself behind placeholders", "Scan",
            scan(FilterExpression="#q <> #q", ExpressionAttributeNames={"#q": "qty"}),
            operands("<>", "qty")),
    refused("a path into a key behind a placeholder", "Scan",
            scan(FilterExpression="#a[0] = :v", v="x", ExpressionAttributeNames={"#a": "pk"}),
            SCALAR),
    refused("an undefined name", "Query",
            query("pk = :p", p="p", v=10, FilterExpression="#undefined > :v"),
            FILTER + "An expression attribute name used in the document path is not defined; "
            "attribute name: #undefined"),
    *(refused(f"a query's filter on the table's own {key}", "Query",
              query("pk = :p", p="p", v="x", FilterExpression=f"{key} = :v"),
              "Filter Expression can only contain non-primary key attributes: Primary key "
              f"attribute: {key}") for key in ("pk", "sk")),
    refused("a reserved word", "Query",
            query("pk = :p", p="p", v="n", FilterExpression="name = :v"),
            FILTER + "Attribute name is a reserved keyword; reserved keyword: name"),
    refused("a wrong filter counts before a missing table", "Scan",
            scan("no-such-table", FilterExpression="a +"),
            FILTER + 'Syntax error; token: "+", near: "a +"'),
    refused("a key condition of 4,097 bytes", "Query",
            query(f"pk = :p AND {'a' * 4_080} = :q", p="k1", q="x"),
            "Invalid KeyConditionExpression: " + TOO_LONG),
]

# One partition for all filters that items pass.
SEEN = put(
    "@seen",
    item(pk="p", sk="1", a="alpha one", n=5, tag=NULL, s="A", c={"NS": ["5", "6"]}),
    item(pk="p", sk="2", a="beta two", n=9, s="B", c={"L": [{"N": "5"}, {"S": "x"}]}),
    item(pk="p", sk="3", a="", n=10, tag="x", s="C", c="a5b"),
    item(pk="p", sk="4", a="gamma", n=11, s="D", c={"SS": ["6", "5"]}, m={"M": {"x": {"S": "y"}}}),
    item(pk="p", sk="5", a="alpha five", n=100, s="E", c=b"NQ==", l={"L": [{"S": "x"}]}))


def passes(what, expression, *keys, **values):
    return answered(
        f"{what}: {expression if len(expression) < 60 else 'long'}", "Query",
        query("pk = :p", "@seen", p="p", FilterExpression=expression, ProjectionExpression="sk",
              **values), {**sorts(*keys), "ScannedCount": 5}, before=(SEEN,))


PASSED = [
    passes("the size of nothing is not 0", "size(nothing) = :zero", zero=0),
    passes("the size of an empty text is 0", "size(a) = :zero", "3", zero=0),
    passes("a size in parentheses", "(size(a)) = :n", "4", n=5),
    passes("a number has no size", "size(n) > :zero", zero=0),
    passes("all texts begin with an empty one", "begins_with(a, :e)", "1", "2", "3", "4", "5",
           e=""),
    passes("null equals null alone", "tag = :v", "1", v=NULL),
    passes("NOT binds closer than OR", "NOT begins_with(a, :v) OR s = :d", "2", "3", "4", v="alpha",
           d="D"),
    passes("NOT before parentheses", "NOT (begins_with(a, :v) OR s = :d)", "2", "3", v="alpha",
           d="D"),
    passes("a number is in sets and lists of numbers", "contains(c, :v)", "1", "2", v=5),
    passes("a text is in texts and sets of texts", "contains(c, :v)", "3", "4", v="5"),
    passes("bytes are in bytes", "contains(c, :v)", "5", v=b"NQ=="),
    passes("IN seeks whole bytes", "c IN (:v, :w)", "5", v=b"NQ==", w=b"NQA="),
    passes("bytes and a byte more are not in IN", "c IN (:v)", v=b"NQA="),
    passes("sets are equal whatever their order", "c = :v", "4", v={"SS": ["5", "6"]}),
    passes("a part of a set is another set", "c = :v", v={"SS": ["5"]}),
    passes("what is not there is unequal", "tag <> :v", "1", "2", "4", "5", v="x"),
    passes("a path into a map", "(m.x = :v)", "4", v="y"),
    passes("a path into a list", "l[0] = :v", "5", v="x"),
    passes("a type of collections", "attribute_type(c, :t)", "1", t="NS"),
    passes("sets, lists and maps are as large as their members are many", "size(c) = :n", "1", "2",
           "4", n=2),
    passes("bytes are as large as they are many", "size(c) = :n", "5", n=1),
    passes("NOT of a function of what is not there", "NOT contains(l, :v)", "1", "2", "3", "4",
           v="x"),
    passes("numbers are in the order of numbers", "n BETWEEN :a AND :b", "2", "3", "4", a=9, b=11),
    passes("100 operands of IN", among(100)[0], **among(100)[1]),
    passes("299 operators", " AND ".join(["s = :v"] * 150), "1", v="A"),
    passes("a filter of 4,096 bytes", f"s = :v AND attribute_not_exists({'a' * 4_063})", "1",
           v="A"),
]

PARTITION = {"KeyConditions": {"pk": equal("p")}, "AttributesToGet": ["sk"]}


def condition(operator, *values):
    return {"ComparisonOperator": operator, "AttributeValueList": [typed(v) for v in values]}


def legacy(what, conditions, *keys, **more):
    return answered(what, "Query", scan("@seen", QueryFilter=conditions, **PARTITION, **more),
                    {**sorts(*keys), "ScannedCount": 5}, before=(SEEN,))


LEGACY = [
    *(refused(f"legacy {operator} with values that are {kind}", "Scan",
              scan(ScanFilter={"a": condition(operator, *values)}),
              INVALID + f"ComparisonOperator {operator} is not valid for {kind} AttributeValue "
              "type")
      for operator, kind, values in (
          ("CONTAINS", "M", [{"M": {"k": {"S": "a"}}}]), ("CONTAINS", "L", [{"L": [{"S": "a"}]}]),
          ("CONTAINS", "SS", [SS]), ("CONTAINS", "NS", [NS]), ("NOT_CONTAINS", "BS", [BS]),
          ("BEGINS_WITH", "SS", [SS]), ("IN", "NS", [NS, NS]), ("BETWEEN", "BS", [BS, BS]))),
    *(refused(f"legacy {operator} with {len(values)} values", "Scan",
              scan(ScanFilter={"a": condition(operator, *values)}),
              INVALID + f"Invalid number of argument(s) for the {operator} ComparisonOperator")
      for operator, values in (
          ("CONTAINS", []), ("CONTAINS", ["an", "na"]), ("NOT_NULL", ["x"]))),
    *(refused(f"legacy key conditions know no {operator}", "Query",
              scan(KeyConditions={"pk": equal("p"), "sk": condition(operator, *values)}),
              INVALID + "Attempted conditional constraint is not an indexable operation")
      for operator, values in (("NE", ["b"]), ("CONTAINS", ["e"]), ("NULL", []))),
    *(refused(f"a legacy key condition {operator} with {len(values)} values", "Query",
              scan(KeyConditions={"pk": equal("p"), "sk": condition(operator, *values)}),
              INVALID + f"Invalid number of argument(s) for the {operator} ComparisonOperator")
      for operator, values in (("EQ", ["a", "b"]), ("BETWEEN", ["a"]), ("NULL", ["a"]))),
    answered("a legacy key condition on the sort key, backwards", "Query",
             scan("@seen", KeyConditions={"pk": equal("p"), "sk": condition("GT", "3")},
                  AttributesToGet=["sk"], ScanIndexForward=False), sorts("5", "4"),
             before=(SEEN,)),
    answered("legacy key conditions go with expressions", "Query",
             scan("@seen", KeyConditions={"pk": equal("p")}, FilterExpression="s = :v", v="B",
                  ProjectionExpression="sk"), {**sorts("2"), "ScannedCount": 5}, before=(SEEN,)),
    legacy("legacy EQ of a list", {"l": equal({"L": [{"S": "x"}]})}, "5"),
    legacy("legacy EQ of a map", {"m": equal({"M": {"x": {"S": "y"}}})}, "4"),
    refused("legacy BETWEEN with its bounds the wrong way round", "Scan",
            scan(ScanFilter={"a": condition("BETWEEN", b"gA==", b"AQ==")}),
            INVALID + "The BETWEEN condition was provided a range where the lower bound is greater "
            "than the upper bound"),
    legacy("legacy CONTAINS of a number", {"c": condition("CONTAINS", 5)}, "1", "2"),
    legacy("legacy CONTAINS of a text", {"c": condition("CONTAINS", "5")}, "3", "4"),
    legacy("legacy CONTAINS of bytes", {"c": condition("CONTAINS", b"NQ==")}, "5"),
    legacy("legacy NOT_CONTAINS of a text", {"c": condition("NOT_CONTAINS", "5")}, "1", "2", "5"),
    legacy("legacy EQ of an empty text", {"a": equal("")}, "3"),
    legacy("legacy CONTAINS takes a boolean", {"c": condition("CONTAINS", True)}),
    legacy("legacy CONTAINS takes a null", {"c": condition("CONTAINS", NULL)}),
    legacy("legacy IN takes more than 100 values", {"s": condition("IN", "A", *"x" * 200)}, "1"),
    legacy("legacy IN takes thousands of values", {"n": condition("IN", *range(3_000, 9, -1))},
           "3", "4", "5"),
    legacy("legacy conditions are all to hold",
           {"s": equal("A"), "n": condition("GT", 5)}),
    legacy("legacy conditions of which one is to hold",
           {"s": equal("A"), "n": condition("GT", 11)}, "1", "5", ConditionalOperator="OR"),
    legacy("legacy GT compares numbers as such", {"n": condition("GT", 9)}, "3", "4", "5"),
    legacy("legacy EQ of another type", {"n": equal("5")}),
    legacy("legacy NE of another type", {"n": condition("NE", "5")}, "1", "2", "3", "4", "5"),
    legacy("legacy BETWEEN of another type", {"n": condition("BETWEEN", "0", "9")}),
    legacy("legacy NOT_CONTAINS of what is not there", {"l": condition("NOT_CONTAINS", "x")}),
    legacy("legacy NULL is of what is not there", {"tag": {"ComparisonOperator": "NULL"}},
           "2", "4", "5"),
]


def overlap(one, two):
    return PROJECTION + "Two document paths overlap with each other; must remove or rewrite one " \
        f"of these paths; path one: {one}, path two: {two}"


PROJECTIONS = [
    *(refused(f"paths of a projection that overlap, {paths}", "Scan",
              scan(ProjectionExpression=paths), overlap(one, two))
      for paths, one, two in (
          ("a, a.b", "[a]", "[a, b]"), ("x, a.b, a", "[a, b]", "[a]"),
          ("alist[0], alist", "[alist, [0]]", "[alist]"))),
    refused("paths that overlap count before an unused name", "Query",
            query("pk = :p", p="k", ProjectionExpression="a, a.b",
                  ExpressionAttributeNames={"#z": "zzz"}), overlap("[a]", "[a, b]")),
    refused("a projection into a key", "GetItem", {
        "TableName": "@texts", "Key": item(pk="k", sk="s"), "ProjectionExpression": "a, pk.foo"},
            SCALAR),
    refused("a projection into a key", "Query",
            query("pk = :p", p="k", ProjectionExpression="pk[0]"), SCALAR),
    refused("a projection into a key", "Scan", scan(ProjectionExpression="pk.foo"), SCALAR),
    refused("a reserved word within a path", "Scan", scan(ProjectionExpression="info.status"),
            PROJECTION + "Attribute name is a reserved keyword; reserved keyword: status"),
    *(refused(f"a projection counts before a missing table: '{paths}'", "GetItem",
              {"TableName": "no-such-table", "Key": item(pk="k"), "ProjectionExpression": paths},
              PROJECTION + problem)
      for paths, problem in (
          ("", "The expression can not be empty;"),
          ("a..b", 'Syntax error; token: ".", near: "..b"'))),
    refused("a place before a list's first", "Scan",
            scan(ProjectionExpression="#l[-1]", ExpressionAttributeNames={"#l": "l"}),
            PROJECTION + 'Syntax error; token: "-", near: "[-1"'),
]


def texts(*values):
    return {"L": [typed(value) for value in values]}


def leaves(**values):
    """A map of these and no others that there are."""
    return {"M": {**dict.fromkeys("abc", ABSENT), **item(**values)}}


FULL = put("@seen", {
    **item(pk="full", sk="1"), "dotted.name": {"S": "flat"},
    "slots": texts("zero", "one", NULL, "three"),
    "pairs": {"L": [{"M": item(a=f"a{n}", b=f"b{n}", c="c")} for n in range(3)]},
    "inside": {"L": [{"M": {"deep": texts("i0", "i1")}}]}, "map": {"M": item(a="x", b="y")}})


def projected(what, paths, found, **names):
    more = {"ExpressionAttributeNames": {f"#{name}": to for name, to in names.items()}}
    everything = dict.fromkeys(("pk", "slots", "pairs", "inside", "map", "dotted.name"), ABSENT)
    return answered(f"{what}: {paths}", "Query",
                    query("pk = :p", "@seen", p="full", ProjectionExpression=paths,
                          **(more if names else {})),
                    {"Items": [{**everything, **found}]}, before=(FULL,))


WIDE = {f"#a{n}": f"n{n}".ljust(250, "x") for n in range(20)}

PROJECTED = [
    projected("a place after a list's last", "slots[99]", {}),
    projected("elements stay in the list's order and close ranks", "slots[3], slots[1]",
              {"slots": texts("one", "three")}),
    projected("a null is an element", "slots[2]", {"slots": texts(NULL)}),
    projected("paths through one element meet in it", "pairs[0].a, pairs[0].b, pairs[2].a",
              {"pairs": {"L": [leaves(a="a0", b="b0"), leaves(a="a2")]}}),
    projected("a list within a list", "inside[0].deep[1]",
              {"inside": {"L": [{"M": {"deep": texts("i1")}}]}}),
    projected("a leaf comes in its map alone", "#m.a", {"map": leaves(a="x")}, m="map"),
    projected("a leaf that is not there brings no map", "#m.nothing", {}, m="map"),
    projected("a dot parts a path", "dotted.#n", {}, n="name"),
    projected("a dot in a placeholder's name does not", "#d", {"dotted.name": {"S": "flat"}},
              d="dotted.name"),
    answered("names of more than 4,096 bytes behind placeholders", "Query",
             query("pk = :p", "@seen", p="wide", ProjectionExpression=", ".join(WIDE),
                   ExpressionAttributeNames=WIDE),
             {"Items": [{**item(**dict.fromkeys(WIDE.values(), "v")), "pk": ABSENT}]},
             before=(put("@seen", item(pk="wide", sk="1", **dict.fromkeys(WIDE.values(), "v"))),)),
    answered("AttributesToGet names no paths", "GetItem",
             {"TableName": "@seen", "Key": item(pk="full", sk="1"), "ConsistentRead": True,
              "AttributesToGet": ["map.a"]}, {"Item": {"map": ABSENT, "pk": ABSENT}},
             before=(FULL,)),
]

FACTS = [*REFUSED, *PASSED, *LEGACY, *PROJECTIONS, *PROJECTED]
