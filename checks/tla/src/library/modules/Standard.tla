---- MODULE Standard ----
\* The standard operators that are no primitives. Names that begin with `_` are the evaluator's.

PrintT(shown) == Print(shown, TRUE)
TLCEval(value) == value
left \supseteq right == right \subseteq left
left \subset right == left \subseteq right /\ left # right
left \supset right == right \subseteq left /\ left # right

Permutations(set) ==
    LET Extend(maps, key) == UNION {{map @@ (key :> free) : free \in set \ {map[k] : k \in DOMAIN map}} : map \in maps}
    IN _Fold(Extend, {<<>>}, _Listed(set))

\* A bag is a function from its elements to their counts.
EmptyBag == <<>>
IsABag(bag) == \A item \in DOMAIN bag : bag[item] \in Nat /\ bag[item] > 0
BagToSet(bag) == DOMAIN bag
SetToBag(set) == [item \in set |-> 1]
BagIn(item, bag) == item \in DOMAIN bag
CopiesIn(item, bag) == IF item \in DOMAIN bag THEN bag[item] ELSE 0
BagCardinality(bag) == _Fold(LAMBDA sum, item : sum + bag[item], 0, _Listed(DOMAIN bag))

left (+) right == [item \in DOMAIN right |-> CopiesIn(item, left) + right[item]] @@ left
left (-) right ==
    LET Rest(item) == left[item] - CopiesIn(item, right)
    IN [item \in {kept \in DOMAIN left : Rest(kept) > 0} |-> Rest(item)]
left \sqsubseteq right == \A item \in DOMAIN left : left[item] <= CopiesIn(item, right)

BagUnion(bags) == _Fold(LAMBDA sum, bag : sum (+) bag, <<>>, _Listed(bags))
BagOfAll(Image(_), bag) == _Fold(LAMBDA sum, item : sum (+) (Image(item) :> bag[item]), <<>>, _Listed(DOMAIN bag))
SubBag(bag) ==
    LET Extend(parts, item) == parts \cup {part @@ (item :> count) : part \in parts, count \in 1..bag[item]}
    IN _Fold(Extend, {<<>>}, _Listed(DOMAIN bag))
====
