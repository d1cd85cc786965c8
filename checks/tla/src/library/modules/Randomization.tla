---- MODULE Randomization ----
\* The draws depend only on the arguments, so that a search can be repeated.

LOCAL Draw(seed, bound) == _Scatter(seed) % bound

RandomSubset(size, set) ==
    LET Add(drawn, round) ==
            LET rest == _Listed(set \ drawn) IN IF rest = <<>> THEN drawn ELSE drawn \cup {rest[Draw(<<round, drawn>>, Len(rest)) + 1]}
    IN _Fold(Add, {}, _Listed(1..size))

\* Each subset has `size` elements on average.
RandomSetOfSubsets(count, size, set) ==
    {{element \in set : Draw(<<round, element>>, Cardinality(set)) < size} : round \in 1..count}
====
