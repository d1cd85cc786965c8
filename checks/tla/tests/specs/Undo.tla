---- MODULE Undo ----
EXTENDS Naturals
CONSTANT Max
VARIABLES n, past
Init == n = 0 /\ past = <<0>>
Add(k) == n < 1000 /\ n' = n + k /\ past' = <<n>>
Jump == n' \in {n + 5, n + 6} /\ UNCHANGED past
Undo == /\ n > 0
        /\ past[1] < n
        /\ n' = past[1] /\ UNCHANGED past
Next == Undo \/ Jump \/ \E k \in 1..Max : Add(k)

Unbounded == \E k \in Nat : Add(k)
Peek == n = 1 /\ n' = past[2] /\ UNCHANGED past
Faulty == Peek \/ Next
Small == n >= 0 /\ \A i \in DOMAIN past : past[i] < Max
Grows == [][n' >= n]_n
====
