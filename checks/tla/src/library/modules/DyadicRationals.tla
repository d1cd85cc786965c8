---- MODULE DyadicRationals ----
RECURSIVE Divisor(_, _)
LOCAL Divisor(one, other) == IF other = 0 THEN one ELSE Divisor(other, one % other)
LOCAL Fraction(above, below) ==
    LET shared == Divisor(above, below) IN [num |-> above \div shared, den |-> below \div shared]

Zero == Fraction(0, 1)
One == Fraction(1, 1)
IsDyadicRational(number) == \E exponent \in 0..62 : number.den = 2 ^ exponent
Half(number) == Fraction(number.num, 2 * number.den)
Add(left, right) ==
    LET below == IF left.den > right.den THEN left.den ELSE right.den
    IN IF left = Zero THEN right
       ELSE Fraction(left.num * (below \div left.den) + right.num * (below \div right.den), below)
PrettyPrint(number) ==
    IF number \in {Zero, One} THEN ToString(number.num) ELSE ToString(number.num) \o "/" \o ToString(number.den)
====
