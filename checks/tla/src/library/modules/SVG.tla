---- MODULE SVG ----
\* Animations are drawn by TLC's ALIAS, which is not evaluated. These operators only build the records of the elements.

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
====
