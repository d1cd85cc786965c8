---- MODULE Functions ----
EXTENDS Folds

Range(fun) == {fun[key] : key \in DOMAIN fun}
Restrict(fun, keys) == [key \in keys |-> fun[key]]
RestrictDomain(fun, Keeps(_)) == [key \in {kept \in DOMAIN fun : Keeps(kept)} |-> fun[key]]
RestrictValues(fun, Keeps(_)) == RestrictDomain(fun, LAMBDA key : Keeps(fun[key]))
IsRestriction(part, whole) == \A key \in DOMAIN part : key \in DOMAIN whole /\ part[key] = whole[key]
Pointwise(left, right, Join(_, _)) == [key \in DOMAIN left |-> Join(left[key], right[key])]

Inverse(fun, keys, values) ==
    LET reached == Range(fun)
    IN [value \in values |-> CHOOSE key \in keys : value \notin reached \/ fun[key] = value]
AntiFunction(fun) == [value \in Range(fun) |-> CHOOSE key \in DOMAIN fun : fun[key] = value]

IsInjective(fun) == Cardinality(Range(fun)) = Cardinality(DOMAIN fun)
Injection(keys, values) == {fun \in [keys -> values] : IsInjective(fun)}
Surjection(keys, values) == {fun \in [keys -> values] : Range(fun) = values}
Bijection(keys, values) == {fun \in Surjection(keys, values) : IsInjective(fun)}
ExistsInjection(keys, values) == Cardinality(keys) <= Cardinality(values)
ExistsSurjection(keys, values) == IF values = {} THEN keys = {} ELSE Cardinality(keys) >= Cardinality(values)
ExistsBijection(keys, values) == Cardinality(keys) = Cardinality(values)

\* The least key is joined first.
FoldFunctionOnSet(Join(_, _), base, fun, keys) ==
    \* `DOMAIN` makes anything but a function an error, even if there is nothing to fold.
    IF keys = {} /\ DOMAIN fun = {} THEN base
    ELSE _Fold(LAMBDA result, key : Join(fun[key], result), base, _Listed(keys))
FoldFunction(Join(_, _), base, fun) == FoldFunctionOnSet(Join, base, fun, DOMAIN fun)
SumFunctionOnSet(fun, keys) == _Fold(LAMBDA sum, key : sum + fun[key], 0, _Listed(keys))
SumFunction(fun) == SumFunctionOnSet(fun, DOMAIN fun)
====
