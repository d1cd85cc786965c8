---- MODULE FiniteSetsExt ----
EXTENDS Folds, Functions

\* The least element is joined first.
FoldSet(Join(_, _), base, set) == _Fold(LAMBDA result, element : Join(element, result), base, _Listed(set))
ReduceSet(Join(_, _), set, base) == FoldSet(Join, base, set)
SumSet(numbers) == _Fold(+, 0, _Listed(numbers))
ProductSet(numbers) == _Fold(LAMBDA product, number : product * number, 1, _Listed(numbers))
MapThenSumSet(Image(_), set) == _Fold(LAMBDA sum, element : sum + Image(element), 0, _Listed(set))

FlattenSet(sets) == UNION sets
SymDiff(left, right) == (left \cup right) \ (left \cap right)
Quantify(set, Counts(_)) == Cardinality({element \in set : Counts(element)})

kSubset(size, set) ==
    LET Grow(parts, round) == UNION {{part \cup {element} : element \in set \ part} : part \in parts}
        OfSize(count) == _Fold(Grow, {{}}, _Listed(1..count))
        rest == Cardinality(set) - size
    IN CASE size < 0 \/ rest < 0 -> {}
         [] rest < size -> {set \ part : part \in OfSize(rest)}
         [] OTHER -> OfSize(size)

\* Adding 0 makes anything but a number an error.
Min(numbers) == Head(_Listed(numbers)) + 0
Max(numbers) == LET sorted == _Listed(numbers) IN sorted[Len(sorted)] + 0

Choices(sets) == _Fold(LAMBDA picks, set : {pick \cup {element} : pick \in picks, element \in set}, {{}}, _Listed(sets))
ChooseUnique(set, Fits(_)) == LET fitting == {element \in set : Fits(element)} IN CHOOSE only \in fitting : fitting = {only}
====
