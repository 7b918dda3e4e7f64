//! The pages of a table, as an immutable B-tree.
//!
//! To replace a page copies one short list on each level, and shares all others. One level holds a
//! hundred thousand keys, and three hold a hundred million.

use super::page::{self, Page};
use crate::sync::Arc;
use std::ops::Index;

/// The most entries of a list.
const FAN_OUT: usize = 64;

/// Sorted by their fingerprints. The first one begins with 0.
#[derive(Clone)]
pub(crate) struct Pages {
    root: Node,
    pub(super) count: u64,
    pub(super) buckets: u64,
}

#[derive(Clone)]
enum Node {
    Leaf(Arc<[Page]>),
    /// Each child, after its lowest fingerprint.
    Branch(Arc<[(u64, Node)]>),
}

/// The way to a page in one tree: a digit for each level, the lowest for the root.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct PageNumber(u32);

/// As few lists as can hold the entries, all about equally long.
fn lists<T: Clone>(entries: &[T]) -> impl Iterator<Item = Arc<[T]>> + '_ {
    entries.chunks(entries.len().div_ceil(entries.len().div_ceil(FAN_OUT))).map(Arc::from)
}

fn leaves(pages: &[Page]) -> Vec<(u64, Node)> {
    lists(pages).map(|list| (list[0].first, Node::Leaf(list))).collect()
}

fn branches(children: &[(u64, Node)]) -> Vec<(u64, Node)> {
    lists(children).map(|list| (list[0].0, Node::Branch(list))).collect()
}

fn root_over(mut nodes: Vec<(u64, Node)>) -> Node {
    while nodes.len() > 1 {
        nodes = branches(&nodes);
    }
    nodes.swap_remove(0).1
}

impl Node {
    /// Most tables have only a leaf, so only that case is inlined.
    #[inline(always)]
    fn find(&self, fingerprint: u64) -> (usize, &Page) {
        match self {
            Self::Leaf(pages) => {
                let index = pages[1..].partition_point(|page| page.first <= fingerprint);
                (index, &pages[index])
            }
            Self::Branch(children) => Self::find_below(children, fingerprint),
        }
    }

    #[inline(never)]
    fn find_below(children: &[(u64, Self)], fingerprint: u64) -> (usize, &Page) {
        let index = children[1..].partition_point(|(first, _)| *first <= fingerprint);
        let (digits, page) = children[index].1.find(fingerprint);
        (digits * FAN_OUT + index, page)
    }

    /// This node with new pages in place of one. It becomes two if it is too long then.
    fn replacing(&self, digits: usize, new: &[Page]) -> Vec<(u64, Self)> {
        let index = digits % FAN_OUT;
        match self {
            Self::Leaf(pages) => leaves(&[&pages[..index], new, &pages[index + 1..]].concat()),
            Self::Branch(children) => {
                let changed = children[index].1.replacing(digits / FAN_OUT, new);
                branches(&[&children[..index], &changed, &children[index + 1..]].concat())
            }
        }
    }
}

impl Pages {
    pub(super) fn new(pages: &[Page]) -> Self {
        let buckets = pages.iter().map(Page::bucket_count).sum();
        Self { root: root_over(leaves(pages)), count: pages.len() as u64, buckets }
    }

    pub(super) fn bytes(&self) -> u64 {
        page::bytes_for(self.count, self.buckets)
    }

    /// The page of a fingerprint.
    #[inline(always)]
    pub(super) fn find(&self, fingerprint: u64) -> (PageNumber, &Page) {
        let (digits, page) = self.root.find(fingerprint);
        (PageNumber(digits as u32), page)
    }

    #[inline(always)]
    pub(super) fn of(&self, fingerprint: u64) -> &Page {
        self.find(fingerprint).1
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Page> {
        std::iter::successors(Some(self.of(0)), |page| Some(self.of(page.next()?)))
    }

    /// `None` if the page has been replaced.
    pub(super) fn number_of(&self, page: &Page) -> Option<PageNumber> {
        let (number, held) = self.find(page.first);
        Arc::ptr_eq(&held.info, &page.info).then_some(number)
    }

    /// The tree with new pages in place of the old one. `None` if that has been replaced.
    pub(super) fn replacing(&self, old: &Page, new: &[Page]) -> Option<Self> {
        Some(Self {
            root: root_over(self.root.replacing(self.number_of(old)?.0 as usize, new)),
            count: self.count - 1 + new.len() as u64,
            buckets: self.buckets - old.bucket_count() + new.iter().map(Page::bucket_count).sum::<u64>(),
        })
    }

    /// Whether one is a clone of the other.
    pub(super) fn is(&self, other: &Self) -> bool {
        match (&self.root, &other.root) {
            (Node::Leaf(own), Node::Leaf(others)) => Arc::ptr_eq(own, others),
            (Node::Branch(own), Node::Branch(others)) => Arc::ptr_eq(own, others),
            _ => false,
        }
    }
}

impl Index<PageNumber> for Pages {
    type Output = Page;

    #[inline(always)]
    fn index(&self, number: PageNumber) -> &Page {
        let mut node = &self.root;
        let mut digits = number.0 as usize;
        loop {
            match node {
                Node::Leaf(pages) => return &pages[digits],
                Node::Branch(children) => node = &children[digits % FAN_OUT].1,
            }
            digits /= FAN_OUT;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::page::FINGERPRINTS;
    use super::*;
    use crate::memory::Budget;
    use std::collections::BTreeSet;
    use xxhash_rust::xxh3::xxh3_64;

    /// Through an engine, a third level would take over ten million keys.
    #[test]
    fn each_fingerprint_finds_its_page_through_three_levels() {
        let memory = Arc::new(Budget::new(0).reserve(0).unwrap());
        let page = |range| Page::new(range, 2, 1, [].into_iter(), Arc::clone(&memory));
        let mut grown = Pages::new(&[page(0..FINGERPRINTS)]);
        let mut borders = BTreeSet::from([0, FINGERPRINTS]);
        for number in 0..2 * FAN_OUT * FAN_OUT {
            let border = xxh3_64(&number.to_le_bytes()) % FINGERPRINTS;
            let old = grown.of(border).clone();
            grown = grown.replacing(&old, &[page(old.first..border), page(border..old.info.end)]).unwrap();
            assert!(grown.number_of(&old).is_none());
            borders.insert(border);
        }
        let built = Pages::new(&grown.iter().cloned().collect::<Vec<_>>());
        assert_eq!((built.count, built.bytes()), (borders.len() as u64 - 1, grown.bytes()));
        for (&first, &end) in borders.iter().zip(borders.iter().skip(1)) {
            for (pages, fingerprint) in
                [(&grown, first), (&grown, end - 1), (&built, first), (&built, end - 1)]
            {
                let (number, found) = pages.find(fingerprint);
                assert_eq!((found.first, pages[number].first), (first, first));
            }
        }
    }
}
