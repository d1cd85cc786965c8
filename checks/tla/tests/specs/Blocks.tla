---- MODULE Blocks ----
EXTENDS Naturals
CONSTANTS Client, Max
ASSUME Max > 0
VARIABLES next, owned

Init == next = 0 /\ owned = [c \in Client |-> {}]

\* A block may begin after `next`, because a crash can waste ids.
Allocate(c, size) ==
    \E first \in next..(Max - size) :
        /\ next' = first + size
        /\ owned' = [owned EXCEPT ![c] = @ \cup first..(next' - 1)]

Refuse == UNCHANGED <<next, owned>>

Next == Refuse \/ \E c \in Client, size \in 1..2 : Allocate(c, size)

Disjoint == \A c, d \in Client : c # d => owned[c] \cap owned[d] = {}
====
