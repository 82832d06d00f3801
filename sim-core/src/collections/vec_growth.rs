//! A growth policy for vectors that grow throughout a run, such as logs, files and histories. Models can use it too.
//!
//! Doubling copies about as many bytes as the final size. Large vectors grow fourfold instead, which copies a third as
//! much. With virtual memory, unused capacity costs nothing.

/// Size in bytes from which a vector grows fourfold.
const LARGE_BYTES: usize = 1 << 14;

/// Reserves capacity for `more` additional elements.
#[inline]
pub fn reserve<T>(list: &mut Vec<T>, more: usize) {
    if list.capacity() - list.len() < more {
        grow(list, more);
    }
}

/// Appends a value. The closure runs after the capacity check, so the value is built in place rather than copied.
#[inline(always)]
pub fn push<T>(list: &mut Vec<T>, value: impl FnOnce() -> T) {
    if list.len() == list.capacity() {
        return grow_and_push(list, value());
    }
    list.push(value());
}

#[cold]
#[inline(never)]
fn grow_and_push<T>(list: &mut Vec<T>, value: T) {
    grow(list, 1);
    list.push(value);
}

#[cold]
fn grow<T>(list: &mut Vec<T>, more: usize) {
    let long = std::mem::size_of_val(list.as_slice()) >= LARGE_BYTES;
    list.reserve(if long { more.max(3 * list.len()) } else { more });
}

#[cfg(test)]
mod tests {
    use super::{LARGE_BYTES, reserve};

    #[test]
    fn long_lists_grow_fourfold_and_short_ones_as_ever() {
        let mut list = vec![0u8; LARGE_BYTES - 1];
        list.shrink_to_fit();
        reserve(&mut list, 1);
        assert!((LARGE_BYTES..3 * LARGE_BYTES).contains(&list.capacity()));
        list.resize(LARGE_BYTES, 0);
        list.shrink_to_fit();
        reserve(&mut list, 1);
        assert!(list.capacity() >= 4 * LARGE_BYTES);
        let before = list.capacity();
        reserve(&mut list, 1);
        assert_eq!(list.capacity(), before);
        reserve(&mut list, 10 * LARGE_BYTES);
        assert!(list.capacity() >= 11 * LARGE_BYTES);
    }
}
