//! Interned persistent lists, stored as a trie of shared prefixes.
//!
//! A list is the path from the root to a node, so adding or removing the last element takes constant time.

use indexmap::IndexMap;

use crate::consistency::linearizability::hash::BuildQuickHasher;

/// The id of the empty list.
pub(crate) const EMPTY: u32 = 0;

/// A trie of interned lists. Equal lists have equal ids.
#[derive(Debug)]
pub(crate) struct ListTrie {
    nodes: Vec<Node>,
    children: IndexMap<(u32, u32), u32, BuildQuickHasher>,
}

#[derive(Clone, Copy, Debug)]
struct Node {
    parent: u32,
    element: u32,
    length: u32,
    /// A jump pointer to an ancestor, which finds any prefix in O(log n) steps (Myers, "An applicative random-access
    /// stack", 1983).
    jump: u32,
}

impl ListTrie {
    pub(crate) fn new() -> ListTrie {
        let root = Node { parent: EMPTY, element: u32::MAX, length: 0, jump: EMPTY };
        ListTrie { nodes: vec![root], children: IndexMap::default() }
    }

    fn node(&self, list: u32) -> Node {
        self.nodes[list as usize]
    }

    /// Returns the id of `list` with `element` appended.
    pub(crate) fn append(&mut self, list: u32, element: u32) -> u32 {
        let fresh = u32::try_from(self.nodes.len()).expect("fewer than 2^32 lists");
        let child = *self.children.entry((list, element)).or_insert(fresh);
        if child == fresh {
            let (parent, near) = (self.node(list), self.node(self.node(list).jump));
            let even = parent.length - near.length == near.length - self.node(near.jump).length;
            let jump = if even { near.jump } else { list };
            self.nodes.push(Node { parent: list, element, length: parent.length + 1, jump });
        }
        child
    }

    /// Returns the id of the list with these elements.
    pub(crate) fn of(&mut self, elements: impl IntoIterator<Item = u32>) -> u32 {
        elements.into_iter().fold(EMPTY, |list, element| self.append(list, element))
    }

    /// Returns the last element and the list without it, or `None` for the empty list.
    pub(crate) fn last(&self, list: u32) -> Option<(u32, u32)> {
        (list != EMPTY).then(|| (self.node(list).element, self.node(list).parent))
    }

    pub(crate) fn length(&self, list: u32) -> u32 {
        self.node(list).length
    }

    /// Returns whether `beginning` is a prefix of `list`.
    pub(crate) fn begins_with(&self, mut list: u32, beginning: u32) -> bool {
        let wanted = self.length(beginning);
        while self.length(list) > wanted {
            let node = self.node(list);
            list = if self.length(node.jump) >= wanted { node.jump } else { node.parent };
        }
        list == beginning
    }

    /// Returns the list's elements in order.
    pub(crate) fn elements(&self, mut list: u32) -> Vec<u32> {
        let mut elements = Vec::with_capacity(self.length(list) as usize);
        while let Some((element, before)) = self.last(list) {
            elements.push(element);
            list = before;
        }
        elements.reverse();
        elements
    }

    /// Returns the approximate memory use in 64-bit words.
    pub(crate) fn weight(&self) -> u64 {
        6 * self.nodes.len() as u64
    }
}

#[cfg(test)]
mod tests {
    use super::{EMPTY, ListTrie};
    use proptest::collection::vec;
    use proptest::{prop_assert_eq, proptest};

    proptest! {
        #[test]
        fn they_are_what_vectors_are(lists in vec(vec(0u32..3, 0..40), 1..12)) {
            let mut paths = ListTrie::new();
            let numbers: Vec<u32> = lists.iter().map(|list| paths.of(list.iter().copied())).collect();
            for (list, &number) in lists.iter().zip(&numbers) {
                prop_assert_eq!(&paths.elements(number), list);
                prop_assert_eq!(paths.length(number) as usize, list.len());
                prop_assert_eq!(number == EMPTY, list.is_empty());
                for (other, &its) in lists.iter().zip(&numbers) {
                    prop_assert_eq!(number == its, list == other);
                    prop_assert_eq!(paths.begins_with(number, its), list.starts_with(other));
                }
            }
        }
    }
}
