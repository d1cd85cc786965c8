---- MODULE SVG ----
\* The elements of an animation. The operators that lay out a graph or write a file are left to TLC.

SVGElem(tag, attributes, parts, words) == [name |-> tag, attrs |-> attributes, children |-> parts, innerText |-> words]

LOCAL Shape(tag, numbers, attributes, words) ==
    SVGElem(tag, [key \in DOMAIN numbers |-> ToString(numbers[key])] @@ attributes, <<>>, words)

Line(left, top, right, bottom, attributes) ==
    Shape("line", [x1 |-> left, y1 |-> top, x2 |-> right, y2 |-> bottom], attributes, "")
Circle(across, down, radius, attributes) == Shape("circle", [cx |-> across, cy |-> down, r |-> radius], attributes, "")
Rect(left, top, across, down, attributes) ==
    Shape("rect", [x |-> left, y |-> top, width |-> across, height |-> down], attributes, "")
Text(left, top, words, attributes) == Shape("text", [x |-> left, y |-> top], attributes, words)
Image(left, top, across, down, link, attributes) ==
    Shape("image", [x |-> left, y |-> top, width |-> across, height |-> down], ("xlink:href" :> link) @@ attributes, "")
Group(parts, attributes) == SVGElem("g", attributes, parts, "")
Svg(parts, attributes) == SVGElem("svg", attributes, parts, "")
SVGDoc(part, left, top, across, down, attributes) ==
    LET Spaced(numbers) == _Fold(LAMBDA text, number : text \o " " \o ToString(number), ToString(left), numbers)
        spaces == ("xmlns" :> "http://www.w3.org/2000/svg") @@ ("xmlns:xlink" :> "http://www.w3.org/1999/xlink")
    IN Svg(<<part>>, [viewBox |-> Spaced(<<top, across, down>>)] @@ spaces @@ attributes)

\* TLC rounds towards 0.
LOCAL Towards(start, end, parts) ==
    LET scaled == start * parts + end - start IN IF scaled < 0 THEN -((-scaled) \div parts) ELSE scaled \div parts
PointOnLine(start, end, parts) == [axis \in {"x", "y"} |-> Towards(start[axis], end[axis], parts)]

RECURSIVE Escaped(_, _), SVGElemToString(_)

\* Replaces each key of `escapes` in the text. The keys have one length.
LOCAL Escaped(text, escapes) ==
    LET width == Len(CHOOSE key \in DOMAIN escapes : TRUE)
    IN CASE Len(text) < width -> text
         [] SubSeq(text, 1, width) \in DOMAIN escapes ->
                escapes[SubSeq(text, 1, width)] \o Escaped(SubSeq(text, width + 1, Len(text)), escapes)
         [] OTHER -> SubSeq(text, 1, 1) \o Escaped(Tail(text), escapes)

SVGElemToString(element) ==
    LET Attribute(text, key) == text \o " " \o Escaped(key, "_" :> "-") \o "='" \o element.attrs[key] \o "'"
        Part(text, key) == text \o SVGElemToString(element.children[key])
        start == _Fold(Attribute, "<" \o element.name, _Listed(DOMAIN element.attrs)) \o ">"
        words == Escaped(element.innerText, ("<<" :> "&lt;&lt;") @@ (">>" :> "&gt;&gt;"))
    IN _Fold(Part, start \o words, _Listed(DOMAIN element.children)) \o "</" \o element.name \o ">"
====
