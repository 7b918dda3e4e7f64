//! A broker may crash at any step of a compaction. Each batch must still be read exactly once.

use std::fs;

use crate::common::broker::{LogDir, batch, segment};
use proptest::prelude::*;
use tollgate_cli::kafka_log::{Item, LogDirectory, Segment};

fn ids(directory: &LogDirectory) -> Vec<i64> {
    let files = directory.partitions[0].segments.iter();
    let id = |item| match item {
        Item::Batch { header, .. } => header.producer_id,
        Item::Finding(finding) => panic!("{finding:?}"),
    };
    files.flat_map(|file| Segment::open(&file.path, true).unwrap().unwrap()).map(id).collect()
}

proptest! {
    #![proptest_config(crate::common::seeded(30))]

    #[test]
    fn each_step_gives_the_same_batches(before in 0..3i64, merged in 1..4i64, size in 1..5i64) {
        let log = LogDir::new(crate::common::directory("swap"), 1);
        let write = |first: i64, segments: i64, suffix: &str| {
            let batches: Vec<_> = (first * size..(first + segments) * size).map(|id| batch(id, 0, 0)).collect();
            log.write("a-0", &format!("{:020}.{suffix}", first * size), &segment(first * size, &batches))
        };
        let old: Vec<_> = (0..=before + merged).map(|n| write(n, 1, "log")).collect();
        let (new, index) = (write(before, merged, "log.cleaned"), write(before, 0, "index.cleaned"));
        let mut renames = vec![(new.clone(), "swap"), (index, "swap")];
        renames.extend((before..before + merged).map(|n| (old[n as usize].clone(), "log.deleted")));
        let all: Vec<i64> = (0..(before + merged + 1) * size).collect();
        for (path, extension) in renames {
            fs::rename(&path, path.with_extension(extension)).unwrap();
            prop_assert_eq!(&ids(&LogDirectory::read(&log.0).unwrap()), &all, "{:?}", path);
        }
        // A running broker takes the last step after the files were listed.
        let listed = LogDirectory::read(&log.0).unwrap();
        fs::rename(new.with_extension("swap"), new.with_extension("")).unwrap();
        prop_assert_eq!(ids(&listed), all);
    }
}
