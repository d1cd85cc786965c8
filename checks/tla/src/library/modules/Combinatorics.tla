---- MODULE Combinatorics ----
factorial[number \in Nat] == _Fold(LAMBDA product, factor : product * factor, 1, _Listed(2..number))
choose(all, some) ==
    LET fewer == IF 2 * some > all THEN all - some ELSE some
    IN IF fewer < 0 THEN 0 ELSE _Fold(LAMBDA ways, size : (ways * (all + 1 - size)) \div size, 1, _Listed(1..fewer))
====
