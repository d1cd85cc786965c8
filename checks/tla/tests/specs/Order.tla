---- MODULE Order ----
\* TLC's order of these values differs from that of traces, which numbers the steps of `Pick`.
EXTENDS Naturals, Sequences
CONSTANT Node
VARIABLE picked
Init == picked = <<>>
Pick == \E fruit \in {"pear", "apple"}, node \in Node, ids \in {{3}, {1, 2}} :
            picked' = Append(picked, [node |-> node, fruit |-> fruit, ids |-> ids])
Next == Len(picked) < 2 /\ Pick
Short == picked # <<[node |-> CHOOSE n \in Node : ToString(n) = "primary", fruit |-> "apple", ids |-> {3}],
                    [node |-> CHOOSE n \in Node : ToString(n) = "backup", fruit |-> "pear", ids |-> {1, 2}]>>
====
