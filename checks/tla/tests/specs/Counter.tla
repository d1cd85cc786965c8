---- MODULE Counter ----
EXTENDS Naturals
CONSTANT Limit
ASSUME Limit > 0
VARIABLE count
LOCAL Step == 1
Init == count = 0
Raise == count < Limit /\ count' = count + Step
Clear == count' = 0
Next == Raise \/ Clear
====
