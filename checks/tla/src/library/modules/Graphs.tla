---- MODULE Graphs ----
\* A graph is a record of a set `node` and a set `edge` of pairs.
EXTENDS SequencesExt, Relation

EmptyGraph == [node |-> {}, edge |-> {}]
Graphs(nodes) == {[node |-> nodes, edge |-> edges] : edges \in SUBSET (nodes \X nodes)}
GraphUnion(left, right) == [part \in {"node", "edge"} |-> left[part] \cup right[part]]
Transpose(graph) == [node |-> graph.node, edge |-> {<<to, from>> : <<from, to>> \in graph.edge}]

IsDirectedGraph(graph) == DOMAIN graph = {"node", "edge"} /\ \A pair \in graph.edge : pair \in graph.node \X graph.node
IsUndirectedGraph(graph) == IsDirectedGraph(graph) /\ Transpose(graph) = graph
DirectedSubgraph(graph) ==
    UNION {[node : {nodes}, edge : SUBSET (graph.edge \cap (nodes \X nodes))] : nodes \in SUBSET graph.node}
UndirectedSubgraph(graph) == {part \in DirectedSubgraph(graph) : Transpose(part) = part}

Successors(graph, from) == {to \in graph.node : <<from, to>> \in graph.edge}
Predecessors(graph, to) == {from \in graph.node : <<from, to>> \in graph.edge}
AllSuccessors(graph, nodes) == UNION {Successors(graph, from) : from \in nodes}
AllPredecessors(graph, nodes) == UNION {Predecessors(graph, to) : to \in nodes}
OutDegree(graph, from) == Cardinality(Successors(graph, from))
InDegree(graph, to) == Cardinality(Predecessors(graph, to))
Leaves(graph) == {from \in graph.node : OutDegree(graph, from) = 0}
Roots(graph) == {to \in graph.node : InDegree(graph, to) = 0}

RECURSIVE Spread(_, _)
LOCAL Spread(graph, nodes) ==
    LET more == nodes \cup AllSuccessors(graph, nodes) IN IF more = nodes THEN nodes ELSE Spread(graph, more)
Descendants(graph, from) == Spread(graph, Successors(graph, from))
Ancestors(graph, to) == Descendants(Transpose(graph), to)
AreConnectedIn(from, to, graph) == from \in graph.node /\ to \in Spread(graph, {from})
ConnectionsIn(graph) == [from, to \in graph.node |-> AreConnectedIn(from, to, graph)]
IsStronglyConnected(graph) == \A from \in graph.node : Spread(graph, {from}) = graph.node

Path(graph) == {path \in Seq(graph.node) : Len(path) > 0 /\ \A at \in 2..Len(path) : <<path[at - 1], path[at]>> \in graph.edge}
SimplePath(graph) ==
    LET Longer(path) == {Append(path, to) : to \in Successors(graph, path[Len(path)]) \ {path[at] : at \in DOMAIN path}}
        Grow(paths, round) == paths \cup UNION {Longer(path) : path \in paths}
    IN _Fold(Grow, {<<start>> : start \in graph.node}, _Listed(graph.node))

HasCycle(graph) == \E start \in graph.node : start \in Descendants(graph, start)
IsDag(graph) == IsDirectedGraph(graph) /\ ~HasCycle(graph)
IsBipartiteWithPartitions(graph, left, right) ==
    /\ graph.node \subseteq left \cup right
    /\ left \cap right = {}
    /\ graph.edge \subseteq (left \X right) \cup (right \X left)

\* The edges lead towards the root.
IsTreeWithRoot(graph, root) ==
    /\ IsDirectedGraph(graph)
    /\ root \in graph.node
    /\ \A from \in graph.node : OutDegree(graph, from) = IF from = root THEN 0 ELSE 1
    /\ ~HasCycle(graph)
====
