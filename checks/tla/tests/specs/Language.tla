---- MODULE Language ----
\* TLC accepts each assumption. Most are about forms that are easy to misread.
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC
CONSTANTS Nil, Twice(_)
VARIABLE x
Init == x = 0
Next == UNCHANGED x

\* Precedence.
ASSUME 7 % 2 * 3 = 1
ASSUME -7 \div 2 = -3 /\ (-7) \div 2 = -4 /\ (-7) % 2 = 1
ASSUME -2^2 = -4 /\ -(2)^2 = -4 /\ 5 - 2 + 1 = 4 /\ 5 - 2 - 1 = 2
ASSUME {<<0, 0>>} \cup {1} \X {2} = {<<0, 0>>, <<1, 2>>}
ASSUME {1} \X {2} \X {3} = {<<1, 2, 3>>} /\ ({1} \X {2}) \X {3} = {<<<<1, 2>>, 3>>}
ASSUME 1..2 \cup {5} = {1, 2, 5}
ASSUME ~(1 + 1) = 3
ASSUME ~(TRUE) \in {}
ASSUME DOMAIN (<<<<7, 8>>>>)[1] = {1, 2}
ASSUME SUBSET {1} \ {{}} = {{1}}
ASSUME (IF TRUE THEN 1 ELSE 2 + 3) = 1
ASSUME ~\E n \in {} : FALSE \/ TRUE

\* Alignment, within parentheses and after comments and tabs.
ASSUME ~(/\ \/ TRUE
            \/ FALSE
         /\ FALSE)
ASSUME ~(/\ \A n \in {} : TRUE
         /\ FALSE)
ASSUME ~ /\ FALSE => TRUE (* a (* nested *) "comment *)
 (* é *) /\ FALSE
ASSUME ~ /\ IF TRUE THEN TRUE ELSE TRUE
	 /\ FALSE
ASSUME /\ FALSE
       /\ FALSE
       => FALSE
ASSUME Len("(* \\* \"") = 7

\* Names are scoped lexically, and arguments are evaluated only if they are used.
Some(Test(_)) == \E n \in {1} : Test(n)
Reset(value) == [<<0>> EXCEPT ![1] = value]
Double(n) == 2 * n
a ++ b == a \cup {b}
BitAnd(a, b) == 42
ASSUME \A n \in {2} : LET Differs(m) == m # n IN Some(Differs)
ASSUME [<<5>> EXCEPT ![1] = Reset(@)] = <<<<5>>>>
ASSUME LET first == Head(<<>>) IN TRUE \/ first
ASSUME Twice(4) = 8 /\ {1} ++ 2 = {1, 2} /\ BitAnd(1, 1) = 42

\* Theorems and parts of definitions have names.
Parts == /\ FALSE
         /\ 1 + 2 = 3
THEOREM Wrong == 1 = 2
ASSUME Parts!2 /\ ~Parts!1 /\ Parts!2!1!2 = 2 /\ ~Wrong /\ ~Wrong!:

\* Recursion.
RECURSIVE Even(_), Odd(_)
Even(n) == n = 0 \/ Odd(n - 1)
Odd(n) == n # 0 /\ Even(n - 1)
Fold(Join(_, _), items) ==
    LET RECURSIVE From(_)
        From(i) == IF i = Len(items) THEN items[i] ELSE Join(items[i], From(i + 1))
    IN From(1)
factorial[n \in Nat] == IF n = 0 THEN 1 ELSE n * factorial[n - 1]
ASSUME Even(10) /\ ~Even(7) /\ factorial[factorial[3]] = 720
ASSUME Fold(+, <<1, 2, 3>>) = 6 /\ Fold(LAMBDA m, n : Fold( * , <<m, n>>), <<2, 3, 4>>) = 24

\* Sets, functions, sequences and bags.
Positive == {n \in Nat : n > 0}
ASSUME 1000 \in Nat \ {0} /\ 1000 \in Positive /\ 0 \notin Positive /\ 5 \in 1..2000000000
ASSUME [id |-> <<1>>] \in [id : Seq(Nat)] \cup {Nil} /\ Nil \notin 1..2 /\ Nil # 1 /\ {} # Nil
ASSUME {s \in SUBSET {1} : Cardinality(s) >= -1} = SUBSET {1}
ASSUME {s \in SUBSET {1} : Cardinality(s) < 0} = {}
ASSUME {m + n : m, n \in 1..2} = 2..4 /\ {m - n : <<m, n>> \in {<<3, 1>>}} = {2}
ASSUME [m \in 1..2, n \in 3..4 |-> m - n][1, 4] = -3
ASSUME [[f |-> <<1, 2>>] EXCEPT !.f[2] = @ + 1, !.f[1] = 0].f = <<0, 3>>
ASSUME (1 :> "a" @@ 2 :> "b" @@ 1 :> "c") = <<"a">> \circ <<"b">>
ASSUME SortSeq(<<2, 3, 1>>, >) = <<3, 2, 1>> /\ SelectSeq(<<1, 2, 3>>, Odd) = <<1, 3>>
ASSUME CopiesIn(1, SetToBag({1}) (+) SetToBag({1, 2})) = 2
ASSUME (CASE FALSE -> 1 [] TRUE -> 2 [] OTHER -> 3) = 2 /\ \hFF = 255
====
