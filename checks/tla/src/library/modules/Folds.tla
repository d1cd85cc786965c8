---- MODULE Folds ----
\* The element that is picked first is joined last.
MapThenFoldSet(Join(_, _), base, Image(_), Pick(_), set) ==
    LET RECURSIVE Over(_)
        Over(rest) ==
            IF rest = {} THEN base
            ELSE LET picked == Pick(rest) IN Join(Image(picked), Over(rest \ {picked}))
    IN Over(set)
====
