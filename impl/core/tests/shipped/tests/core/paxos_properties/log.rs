//! The log agrees with a map from slot to value.

use quorate_core::{batch::Batch, paxos::log::Log};
use quorate_core_tests::laws::assert_plain;
use quorate_core_tests::runner::{Draw, check};
use std::collections::BTreeMap;

#[test]
fn the_log_agrees_with_a_map() {
    check(50, 60, &[], |record, _, steps| {
        let (mut log, mut map, mut offset, mut end) = (Log::default(), BTreeMap::new(), 0, 0);
        for (value, step) in (0_u64..).step_by(10).zip(steps) {
            let draw = &mut Draw::new(step);
            let (anywhere, length, tag) =
                (draw.below(end as usize + 3) as u64, draw.below(5) as u64, draw.one_in(4));
            let first = draw.pick(&[end, anywhere]);
            if draw.one_in(16) {
                record.log(format_args!("cut at {anywhere}"));
                log.cut(anywhere);
                offset = offset.max(anywhere);
            } else {
                record.log(format_args!("put {length} values at {first}"));
                log.put(first, tag, (value..value + length).collect());
                map.extend((0..length).map(|at| (first + at, (tag, value + at))));
            }
            map.retain(|slot, _| *slot >= offset);
            end = map.keys().last().map_or(offset, |last| last + 1);
            let (get, from) = (
                |slot| map.get(&slot).map(|(tag, value)| (*tag, value)),
                draw.below(end as usize + 2) as u64,
            );
            assert_eq!((log.offset(), log.end()), (offset, end));
            (0..end + 2).for_each(|slot| assert_eq!(log.get(slot), get(slot), "slot {slot}"));
            assert!(log.iter_from(from).eq((from.max(offset)..end).map(|slot| (slot, get(slot)))));
            let other = (from..end + 2).find(|slot| get(*slot).is_none_or(|held| held.0 != tag));
            assert_eq!(Some(log.tagged_upto(from, tag)), other);
            let runs =
                log.runs(from..from + 7).inspect(|run| assert!(run.first < run.end(), "no run is empty"));
            let found = runs.flat_map(|run| (run.first..).zip(run.values.to_vec()));
            assert!(found.eq(map.range(from..from + 7).map(|(slot, held)| (*slot, held.1))));
        }
        let mut singles = Log::default();
        singles.cut(offset);
        map.iter().for_each(|(slot, (tag, value))| singles.put(*slot, *tag, Batch::one(*value)));
        assert_plain(&log, &singles, true);
        for slot in [offset, end] {
            let mut other = log.clone();
            other.put(slot, true, Batch::one(9_999));
            assert_plain(&log, &other, false);
        }
        Ok(())
    });
}
