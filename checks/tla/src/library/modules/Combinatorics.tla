---- MODULE Combinatorics ----
factorial[number \in Nat] == _Fold(LAMBDA product, factor : product * factor, 1, _Listed(2..number))
choose(all, some) == (factorial[all] \div factorial[some]) \div factorial[all - some]
====
