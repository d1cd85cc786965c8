//! Computes in which local states each message is *alive*. A message is alive in a state if its delivery has an
//! effect there or in some state reachable from there.

/// The input of the computation. For each local state: a bit set of the messages whose delivery has an effect
/// there, and the successor states.
pub(super) struct Acting {
    pub(super) acts: Vec<Box<[u64]>>,
    pub(super) successors: Vec<Vec<u32>>,
}

/// For each local state, the union of [`Acting::acts`] over that state and all states reachable from it.
pub(super) fn alive(acting: Acting) -> Vec<Box<[u64]>> {
    let Acting { acts: mut alive, successors } = acting;
    let mut predecessors: Vec<Vec<u32>> = vec![Vec::new(); alive.len()];
    for (from, successors) in successors.iter().enumerate() {
        for to in successors {
            predecessors[*to as usize].push(from as u32);
        }
    }

    // Successors mostly have higher indices than their predecessors, so one backward pass does nearly all the
    // work.
    let mut queue: Vec<u32> = (0..alive.len() as u32).collect();
    let mut queued = vec![true; alive.len()];

    while let Some(state) = queue.pop() {
        queued[state as usize] = false;
        for &predecessor in &predecessors[state as usize] {
            let has_grown = predecessor != state && absorb(&mut alive, predecessor as usize, state as usize);
            if has_grown && !queued[predecessor as usize] {
                queued[predecessor as usize] = true;
                queue.push(predecessor);
            }
        }
    }
    alive
}

/// Adds the bits of `from` to those of `into`. Returns whether any were new.
fn absorb(bits: &mut [Box<[u64]>], into: usize, from: usize) -> bool {
    let source = bits[from].clone();
    let mut grew = false;
    for (word, source_word) in bits[into].iter_mut().zip(&source) {
        let new_bits = *source_word & !*word;
        grew |= new_bits != 0;
        *word |= new_bits;
    }
    grew
}
