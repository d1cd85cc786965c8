---- MODULE BagsExt ----
BagAdd(bag, item) == (item :> CopiesIn(item, bag) + 1) @@ bag
BagRemove(bag, item) == bag (-) (item :> 1)
BagRemoveAll(bag, item) == bag (-) (item :> CopiesIn(item, bag))

LOCAL Repeat(Join(_, _), base, item, count) ==
    IF Assert(count > 0, "the counts of a bag must be positive")
    THEN _Fold(LAMBDA result, round : Join(result, item), base, _Listed(1..count))
    ELSE base

\* The least item is joined first.
FoldBag(Join(_, _), base, bag) == _Fold(LAMBDA result, item : Repeat(Join, result, item, bag[item]), base, _Listed(DOMAIN bag))
SumBag(bag) == FoldBag(+, 0, bag)
ProductBag(bag) == FoldBag(LAMBDA product, number : product * number, 1, bag)

\* As in TLC, `Pick` has no effect, and the copies of each item are folded from `base` first.
MapThenFoldBag(Join(_, _), base, Image(_), Pick(_), bag) ==
    LET items == _Listed(DOMAIN bag)
        Add(result, item) == Join(Repeat(Join, base, Image(item), bag[item]), result)
    IN _Fold(Add, base, [at \in DOMAIN items |-> items[Len(items) + 1 - at]])
====
