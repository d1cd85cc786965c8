---- MODULE Counters ----
\* Two instances of one module, and primes of whole expressions.
EXTENDS Naturals
CONSTANT Limit
VARIABLES left, right
Step == 2
Left == INSTANCE Counter WITH count <- left
Right(top) == INSTANCE Counter WITH count <- right, Limit <- top
Sum == left + right
Keep(value) == UNCHANGED value
Next == \/ Left!Next /\ Keep(right)
        \/ Right(Limit + 1)!Raise /\ Keep(<<left>>) /\ Sum' = Sum + 1
Spec == Left!Init /\ Right(1)!Init /\ [][Next]_<<left, right>> /\ WF_left(Next)
Invariant == ENABLED Left!Raise <=> left < Limit
Returns == []<>(left = 0)
====
