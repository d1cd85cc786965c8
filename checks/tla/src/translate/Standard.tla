---- MODULE Standard ----
\* Standard operators whose versions in the evaluator return a value where TLC reports an error.

Modulo(a, b) == IF Assert(b > 0, "the second argument of % must be positive") THEN a - b * (a \div b) ELSE 0

\* An insertion sort. The evaluator's own takes an error in the comparison for "equal".
SortSeq(items, Precedes(_, _)) ==
    LET RECURSIVE Insert(_, _), Sorted(_)
        Insert(item, sorted) ==
            IF sorted # <<>> /\ Precedes(item, sorted[Len(sorted)])
            THEN Append(Insert(item, SubSeq(sorted, 1, Len(sorted) - 1)), sorted[Len(sorted)])
            ELSE Append(sorted, item)
        Sorted(count) == IF count = 0 THEN <<>> ELSE Insert(items[count], Sorted(count - 1))
    IN Sorted(Len(items))
====
