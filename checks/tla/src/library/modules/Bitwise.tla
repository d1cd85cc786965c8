---- MODULE Bitwise ----
left & right == _BitAnd(left, right)
left | right == _BitOr(left, right)
left ^^ right == _BitXor(left, right)
shiftR(number, places) == number \div (2 ^ places)

\* Flips the bits up to the highest one that is set.
Not(number) == (2 ^ (CHOOSE width \in 0..62 : 2 ^ width > number)) - 1 - number
====
