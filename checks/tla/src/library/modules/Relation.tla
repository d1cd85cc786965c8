---- MODULE Relation ----
\* A relation is a function from pairs to truth values. Each test has a twin that takes an operator.

IsReflexiveUnder(Holds(_, _), set) == \A one \in set : Holds(one, one)
IsIrreflexiveUnder(Holds(_, _), set) == ~\E one \in set : Holds(one, one)
IsSymmetricUnder(Holds(_, _), set) == \A one, two \in set : Holds(one, two) => Holds(two, one)
IsAsymmetricUnder(Holds(_, _), set) == \A one, two \in set : Holds(one, two) => ~Holds(two, one)
IsAntiSymmetricUnder(Holds(_, _), set) == \A one, two \in set : one = two \/ ~Holds(one, two) \/ ~Holds(two, one)
IsTransitiveUnder(Holds(_, _), set) ==
    \A one, two \in set : Holds(one, two) => \A three \in set : Holds(two, three) => Holds(one, three)

LOCAL ComparesAll(Holds(_, _), set) == \A one, two \in set : one = two \/ Holds(one, two) \/ Holds(two, one)
IsStrictlyPartiallyOrderedUnder(Holds(_, _), set) == IsAsymmetricUnder(Holds, set) /\ IsTransitiveUnder(Holds, set)
IsPartiallyOrderedUnder(Holds(_, _), set) ==
    IsReflexiveUnder(Holds, set) /\ IsAntiSymmetricUnder(Holds, set) /\ IsTransitiveUnder(Holds, set)
IsStrictlyTotallyOrderedUnder(Holds(_, _), set) == IsStrictlyPartiallyOrderedUnder(Holds, set) /\ ComparesAll(Holds, set)
IsTotallyOrderedUnder(Holds(_, _), set) == IsPartiallyOrderedUnder(Holds, set) /\ ComparesAll(Holds, set)

IsReflexive(rel, set) == IsReflexiveUnder(LAMBDA one, two : rel[one, two], set)
IsIrreflexive(rel, set) == IsIrreflexiveUnder(LAMBDA one, two : rel[one, two], set)
IsSymmetric(rel, set) == IsSymmetricUnder(LAMBDA one, two : rel[one, two], set)
IsAsymmetric(rel, set) == IsAsymmetricUnder(LAMBDA one, two : rel[one, two], set)
IsAntiSymmetric(rel, set) == IsAntiSymmetricUnder(LAMBDA one, two : rel[one, two], set)
IsTransitive(rel, set) == IsTransitiveUnder(LAMBDA one, two : rel[one, two], set)
IsStrictlyPartiallyOrdered(rel, set) == IsStrictlyPartiallyOrderedUnder(LAMBDA one, two : rel[one, two], set)
IsPartiallyOrdered(rel, set) == IsPartiallyOrderedUnder(LAMBDA one, two : rel[one, two], set)
IsStrictlyTotallyOrdered(rel, set) == IsStrictlyTotallyOrderedUnder(LAMBDA one, two : rel[one, two], set)
IsTotallyOrdered(rel, set) == IsTotallyOrderedUnder(LAMBDA one, two : rel[one, two], set)

\* Warshall's algorithm.
TransitiveClosure(rel, set) ==
    LET Through(known, via) == [one, two \in set |-> known[one, two] \/ (known[one, via] /\ known[via, two])]
    IN _Fold(Through, [one, two \in set |-> rel[one, two]], _Listed(set))
ReflexiveTransitiveClosure(rel, set) == TransitiveClosure([one, two \in set |-> one = two \/ rel[one, two]], set)
IsConnected(rel, set) == LET closure == ReflexiveTransitiveClosure(rel, set) IN \A pair \in DOMAIN closure : closure[pair]
====
