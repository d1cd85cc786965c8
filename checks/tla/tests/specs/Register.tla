---- MODULE Register ----
EXTENDS Naturals
VARIABLE value
Init == value = 0
Put(v) == value' = v
Clear == value > 0 /\ value' = 0
Next == Clear \/ \E v \in Nat \ {0} : Put(v)
Small == value < 10
====
