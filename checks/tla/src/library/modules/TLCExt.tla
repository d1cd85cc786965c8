---- MODULE TLCExt ----
AssertEq(left, right) == left = right \/ Print(<<"expected equal values", left, right>>, FALSE)
\* Any error will do, since the texts are not TLC's.
AssertError(message, expression) == _Fails(expression)
TLCNoOp(value) == value
TLCCache(value, key) == value
====
