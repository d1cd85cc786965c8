---- MODULE Cached ----
\* Each action has a part whose result depends on more than it seems to, or on less.
EXTENDS Integers, FiniteSets
VARIABLES a, b, c, seen
vars == <<a, b, c, seen>>
Few == 0..3
Init == a = 0 /\ b = 0 /\ c = 0 /\ seen = {}

\* A parameter stands for a variable, and not for its value.
Raise(v, others) == v' \in {n \in Few : n = v + 1} /\ UNCHANGED others
Clear(v, others) == v' \in {n \in Few : n < v - 2} /\ UNCHANGED others
Change(v, others) == Raise(v, others) \/ Clear(v, others)

\* A variable under UNCHANGED is read through its prime.
Copy == UNCHANGED <<a, b, seen>> /\ c' \in {n \in Few : n = a'}

\* An argument may have no value, and a LET reads variables from outside the expression.
Either(test, one, other) == IF test THEN {n \in Few : n = one} ELSE {n \in Few : n = other}
Note == LET both == {a, b} IN
    \E least \in 1..2 :
        /\ seen' = {n \in both : n > least} \cup Either(c = 0, b, 3 \div c)
        /\ UNCHANGED <<a, b, c>>

\* The value of a LET changes with the branch that has assigned the variable which it reads.
Spread == LET below == {n \in Few : n < c'} IN c' \in {1, 2} /\ seen' = below /\ UNCHANGED <<a, b>>

\* A further conjunct takes part in the steps.
Low == a' = 0 /\ UNCHANGED b
High == b' = 3 /\ UNCHANGED a
Joint == Low \/ High

Next ==
    \/ Change(a, <<b, c, seen>>)
    \/ Change(b, <<a, c, seen>>)
    \/ Copy
    \/ Note
    \/ Spread
    \/ Joint /\ c' = Cardinality(seen) % 4 /\ UNCHANGED seen

\* Some steps violate each of these.
Grows(v) == \E n \in Few : v' = v + n
Rising == [][Grows(a) /\ Grows(b)]_vars
Calm == [][\A n \in Few : n = 0 \/ UNCHANGED <<c, seen>>]_vars
====
