---- MODULE Library ----
\* TLC accepts each assumption with the CommunityModules.
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC, TLCExt, SequencesExt, BagsExt, Bitwise, Graphs, Combinatorics, SVG
VARIABLE x
Init == x = 0
Next == UNCHANGED x

Digits(digit, number) == 10 * number + digit

ASSUME FoldSet(Digits, 0, {3, 1, 2}) = 123 /\ FoldSeq(Digits, 0, <<3, 1, 2>>) = 312
ASSUME FoldRight(Digits, <<3, 1, 2>>, 0) = 213 /\ FoldLeft(LAMBDA n, d : Digits(d, n), 0, <<3, 1, 2>>) = 312
ASSUME MapThenFoldSet(Digits, 0, LAMBDA n : n + 1, Min, 1..3) = 432
ASSUME FoldBag(LAMBDA n, d : Digits(d, n), 0, 4 :> 1 @@ 7 :> 2) = 477
ASSUME BagRemove(BagAdd(BagAdd(EmptyBag, "a"), "a"), "a") = SetToBag({"a"})

ASSUME kSubset(2, 1..3) = {{1, 2}, {1, 3}, {2, 3}} /\ Cardinality(kSubset(29, 1..30)) = 30
ASSUME Max({4, 9, 2}) = 9 /\ SumSet(1..4) = 10 /\ SymDiff(1..2, 2..3) = {1, 3} /\ Choices({{1}, {2, 3}}) = {{1, 2}, {1, 3}}
ASSUME AntiFunction(<<3, 1, 2>>) = <<2, 3, 1>> /\ ~IsInjective(<<1, 1>>) /\ RestrictValues(<<5, 6>>, LAMBDA n : n > 5) = 2 :> 6

ASSUME SetToSeq({{1, 2}, {3}}) = <<{3}, {1, 2}>> /\ SetToSortSeq(1..3, >) = <<3, 2, 1>> /\ Cardinality(SetToSeqs(1..4)) = 24
ASSUME SelectInSubSeq(<<7, 8, 7, 7>>, 2, 4, LAMBDA n : n = 7) = 3 /\ SelectLastInSeq(<<7, 8>>, LAMBDA n : n = 9) = 0
ASSUME IsPrefix("ab", "abc") /\ IsStrictSuffix(<<2>>, <<1, 2>>) /\ LongestCommonPrefix({<<1, 2, 3>>, <<1, 2, 4>>}) = <<1, 2>>
ASSUME ReplaceAllSubSeqs("-", "aa", "aaaba") = "-aba" /\ FlattenSeq(<<<<1>>, <<>>, <<2>>>>) = <<1, 2>>
ASSUME InsertAt(RemoveAt(<<1, 2, 3>>, 1), 3, 9) = <<2, 3, 9>> /\ Zip(<<1, 2>>, <<3>>) = <<<<1, 3>>>>

ASSUME (12 & 10) = 8 /\ (12 | 10) = 14 /\ (12 ^^ 10) = 6 /\ Not(10) = 5 /\ shiftR(12, 2) = 3
ASSUME choose(5, 2) = 10

Chain == [node |-> 1..3, edge |-> {<<1, 2>>, <<2, 3>>}]
ASSUME IsTreeWithRoot(Chain, 3) /\ IsDag(Chain) /\ Ancestors(Chain, 3) = 1..2 /\ ~AreConnectedIn(3, 1, Chain)
ASSUME Cardinality(SimplePath(Chain)) = 6 /\ IsTotallyOrderedUnder(<=, 1..3)

Undirected == INSTANCE UndirectedGraphs
ASSUME Undirected!ConnectedComponents([node |-> 1..3, edge |-> {{1, 3}}]) = {{1, 3}, {2}}

Dyadic == INSTANCE DyadicRationals
ASSUME Dyadic!Add(Dyadic!Half(Dyadic!One), Dyadic!Half(Dyadic!One)) = Dyadic!One

Random == INSTANCE Randomization
ASSUME LET drawn == Random!RandomSubset(3, 1..9) IN drawn \subseteq 1..9 /\ Cardinality(drawn) = 3

ASSUME Circle(1, 2, 3, [fill |-> "red"]).attrs = [cx |-> "1", cy |-> "2", r |-> "3", fill |-> "red"]
====
