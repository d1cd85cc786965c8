---- MODULE Serving ----
EXTENDS Blocks
vars == <<next, owned>>
Spec == Init /\ [][Next]_vars /\ \A c \in Client : WF_vars(Allocate(c, 1))

UsedUp == <>[](next = Max)
Served == \A c \in Client : <>(owned[c] # {})
====
