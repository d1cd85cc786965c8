---- MODULE UndirectedGraphs ----
\* A graph is a record of a set `node` and a set `edge` of sets of one or two nodes.

LOCAL Edges(nodes) == {{one, other} : one, other \in nodes}
LOCAL Neighbours(graph, one) == {other \in graph.node : {one, other} \in graph.edge}

UndirectedGraphs(nodes) == [node : {nodes}, edge : SUBSET Edges(nodes)]
IsUndirectedGraph(graph) == DOMAIN graph = {"node", "edge"} /\ graph.edge \subseteq Edges(graph.node)
IsLoopFreeUndirectedGraph(graph) == IsUndirectedGraph(graph) /\ \A ends \in graph.edge : Cardinality(ends) = 2
UndirectedSubgraph(graph) ==
    UNION {[node : {nodes}, edge : SUBSET (graph.edge \cap Edges(nodes))] : nodes \in SUBSET graph.node}

RECURSIVE Spread(_, _)
LOCAL Spread(graph, nodes) ==
    LET more == nodes \cup UNION {Neighbours(graph, one) : one \in nodes}
    IN IF more = nodes THEN nodes ELSE Spread(graph, more)
AreConnectedIn(from, to, graph) == from \in graph.node /\ to \in Spread(graph, {from})
ConnectedComponents(graph) == {Spread(graph, {start}) : start \in graph.node}
IsStronglyConnected(graph) == Cardinality(ConnectedComponents(graph)) = 1

Path(graph) == {path \in Seq(graph.node) : Len(path) > 0 /\ \A at \in 2..Len(path) : {path[at - 1], path[at]} \in graph.edge}
SimplePath(graph) ==
    LET Longer(path) == {Append(path, to) : to \in Neighbours(graph, path[Len(path)]) \ {path[at] : at \in DOMAIN path}}
        Grow(paths, round) == paths \cup UNION {Longer(path) : path \in paths}
    IN _Fold(Grow, {<<start>> : start \in graph.node}, _Listed(graph.node))
====
