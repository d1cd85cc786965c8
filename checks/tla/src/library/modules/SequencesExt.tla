---- MODULE SequencesExt ----
EXTENDS FiniteSetsExt, Folds, Functions

LOCAL Positions(seq) == _Listed(1..Len(seq))
LOCAL From(seq, first) == SubSeq(seq, first, Len(seq))
LOCAL FirstOr0(positions) == IF positions = <<>> THEN 0 ELSE positions[1]

\* Conversions.
ToSet(seq) == {seq[at] : at \in DOMAIN seq}
ToBag(seq) == [item \in ToSet(seq) |-> Cardinality({at \in DOMAIN seq : seq[at] = item})]
SetToSeq(set) == _Listed(set)
SetToSortSeq(set, Precedes(_, _)) == SortSeq(_Listed(set), Precedes)
SetToSeqs(set) ==
    LET Grow(seqs, round) == UNION {{Append(seq, item) : item \in set \ ToSet(seq)} : seq \in seqs}
    IN _Fold(Grow, {<<>>}, _Listed(set))
SetToAllKPermutations(set) == UNION {SetToSeqs(part) : part \in SUBSET set}
TupleOf(items, length) == [1..length -> items]
SeqOf(items, longest) == UNION {TupleOf(items, length) : length \in 0..longest}
BoundedSeq(items, longest) == SeqOf(items, longest)

\* Single items.
Cons(item, seq) == <<item>> \o seq
Snoc(item, seq) == Append(seq, item)
Front(seq) == SubSeq(seq, 1, Len(seq) - 1)
Last(seq) == seq[Len(seq)]
Reverse(seq) == [at \in 1..Len(seq) |-> seq[Len(seq) + 1 - at]]
Contains(seq, item) == \E at \in 1..Len(seq) : item = seq[at]
IsSorted(seq, Precedes(_, _)) == \A late \in 2..Len(seq) : \A early \in 1..(late - 1) : Precedes(seq[early], seq[late])
SeqMod(number, length) == ((number - 1) % length) + 1

\* Searches return a position in the whole sequence, or 0.
LOCAL Find(seq, positions, Fits(_)) ==
    _Fold(LAMBDA found, at : IF found = 0 /\ Fits(seq[at]) THEN at ELSE found, 0, positions)
SelectInSubSeq(seq, first, last, Fits(_)) == Find(seq, SubSeq(Positions(seq), first, last), Fits)
SelectLastInSubSeq(seq, first, last, Fits(_)) == Find(seq, Reverse(SubSeq(Positions(seq), first, last)), Fits)
SelectInSeq(seq, Fits(_)) == SelectInSubSeq(seq, 1, Len(seq), Fits)
SelectLastInSeq(seq, Fits(_)) == SelectLastInSubSeq(seq, 1, Len(seq), Fits)

\* Changes.
InsertAt(seq, at, item) == Append(SubSeq(seq, 1, at - 1), item) \o From(seq, at)
ReplaceAt(seq, at, item) == [seq EXCEPT ![at] = item]
RemoveAt(seq, at) == SubSeq(seq, 1, at - 1) \o From(seq, at + 1)
RemoveFirstMatch(seq, Fits(_)) == LET at == SelectInSeq(seq, Fits) IN IF at = 0 THEN seq ELSE RemoveAt(seq, at)
RemoveFirst(seq, item) == RemoveFirstMatch(seq, LAMBDA other : other = item)
Remove(seq, item) == SelectSeq(seq, LAMBDA other : other # item)
ReplaceAll(seq, unwanted, wanted) == [at \in 1..Len(seq) |-> IF seq[at] # unwanted THEN seq[at] ELSE wanted]

\* Prefixes and suffixes.
IsPrefix(start, whole) == Len(start) <= Len(whole) /\ start = SubSeq(whole, 1, Len(start))
IsSuffix(end, whole) == Len(end) <= Len(whole) /\ end = From(whole, Len(whole) - Len(end) + 1)
IsStrictPrefix(start, whole) == Len(start) < Len(whole) /\ IsPrefix(start, whole)
IsStrictSuffix(end, whole) == Len(end) < Len(whole) /\ IsSuffix(end, whole)
Prefixes(seq) == {SubSeq(seq, 1, length) : length \in 0..Len(seq)}
Suffixes(seq) == {From(seq, first) : first \in 1..(Len(seq) + 1)}
CommonPrefixes(seqs) ==
    IF seqs = {} THEN {}
    ELSE {start \in Prefixes(Head(_Listed(seqs))) : \A seq \in seqs : IsPrefix(start, seq)}
LongestCommonPrefix(seqs) ==
    LET shared == CommonPrefixes(seqs) IN CHOOSE start \in shared : Len(start) = Cardinality(shared) - 1

\* Folds.
FoldLeft(Join(_, _), base, seq) == _Fold(Join, base, seq)
FoldRight(Join(_, _), seq, base) == _Fold(LAMBDA result, item : Join(item, result), base, Reverse(seq))
FoldSeq(Join(_, _), base, seq) == _Fold(LAMBDA result, key : Join(seq[key], result), base, _Listed(DOMAIN seq))
FoldLeftDomain(Join(_, _), base, seq) == FoldLeft(Join, base, Positions(seq))
FoldRightDomain(Join(_, _), seq, base) == FoldRight(Join, Positions(seq), base)

\* Several sequences.
FlattenSeq(seqs) == IF Len(seqs) = 0 THEN seqs ELSE _Fold(LAMBDA flat, seq : flat \o seq, Head(seqs), Tail(seqs))
Zip(left, right) == [at \in (1..Len(left)) \cap (1..Len(right)) |-> <<left[at], right[at]>>]
Interleave(left, right) ==
    CASE Len(left) = Len(right) ->
        IF Len(left) = 0 THEN << <<>>, <<>> >>
        ELSE [at \in 1..(2 * Len(left)) |-> <<IF at % 2 = 1 THEN left[(at + 1) \div 2] ELSE right[at \div 2]>>]

\* Parts. These also take strings.
SubSeqs(seq) == UNION {Prefixes(end) : end \in Suffixes(seq)}
AllSubSeqs(seq) == _Fold(LAMBDA parts, item : parts \cup {Append(part, item) : part \in parts}, {<<>>}, seq)

LOCAL Occurrences(part, seq) == {at \in 1..(Len(seq) - Len(part) + 1) : SubSeq(seq, at, at + Len(part) - 1) = part}
IndexFirstSubSeq(part, seq) == Head(_Listed(Occurrences(part, seq)))
ReplaceSubSeqAt(at, wanted, part, seq) == SubSeq(seq, 1, at - 1) \o wanted \o From(seq, at + Len(part))
ReplaceFirstSubSeq(wanted, part, seq) ==
    LET at == FirstOr0(_Listed(Occurrences(part, seq))) IN IF at = 0 THEN seq ELSE ReplaceSubSeqAt(at, wanted, part, seq)

\* An empty part occurs before each item.
ReplaceAllSubSeqs(wanted, part, seq) ==
    LET RECURSIVE Replaced(_)
        Replaced(rest) ==
            CASE Len(rest) = 0 -> rest
              [] Len(part) = 0 -> wanted \o SubSeq(rest, 1, 1) \o Replaced(Tail(rest))
              [] IsPrefix(part, rest) -> wanted \o Replaced(From(rest, Len(part) + 1))
              [] OTHER -> SubSeq(rest, 1, 1) \o Replaced(Tail(rest))
    IN IF part = seq THEN wanted ELSE Replaced(seq)
====
