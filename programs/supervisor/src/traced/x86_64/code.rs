//! The machine code that replaces the functions of the vDSO.

pub(in crate::traced) const SYSCALL: [u8; 2] = [0x0f, 0x05];

const CLOCK_GETTIME: &[&[u8]] = &[
    b"\x41\xb8\x00\x00\x00\x70", // mov r8d, PAGE
    b"\x83\xff\x0b",             // cmp edi, 11
    b"\x77\x3a",                 // ja slow
    b"\xb8\xf3\x0b\x00\x00",     // mov eax, the set of monotonic and wall clocks
    b"\x0f\xa3\xf8",             // bt eax, edi
    b"\x73\x30",                 // jnc slow
    b"\x49\x8b\x40\x08",         // mov rax, [r8 + 8]
    b"\xba\x21\x09\x00\x00",     // mov edx, the set of wall clocks
    b"\x0f\xa3\xfa",             // bt edx, edi
    b"\x49\x0f\x42\x40\x10",     // cmovc rax, [r8 + 16]
    b"\x49\x8b\x08",             // mov rcx, [r8]
    b"\xe3\x1a",                 // jrcxz slow
    b"\x49\xff\x08",             // dec qword [r8]
    b"\x48\x29\xc8",             // sub rax, rcx
    b"\x31\xd2",                 // xor edx, edx
    b"\xb9\x00\xca\x9a\x3b",     // mov ecx, 1000000000
    b"\x48\xf7\xf1",             // div rcx
    b"\x48\x89\x06",             // mov [rsi], rax
    b"\x48\x89\x56\x08",         // mov [rsi + 8], rdx
    b"\x31\xc0\xc3",             // xor eax, eax; ret
    b"\xb8\xe4\x00\x00\x00",     // slow: mov eax, SYS_clock_gettime
    b"\x0f\x05\xc3",             // syscall; ret
];

const GETTIMEOFDAY: &[&[u8]] = &[
    b"\x48\x85\xff",         // test rdi, rdi
    b"\x74\x1c",             // jz done
    b"\x48\x89\xfe",         // mov rsi, rdi
    b"\x31\xff",             // xor edi, edi
    b"\xe8\xa4\xff\xff\xff", // call CLOCK_GETTIME
    b"\x48\x8b\x46\x08",     // mov rax, [rsi + 8]
    b"\x31\xd2",             // xor edx, edx
    b"\xb9\xe8\x03\x00\x00", // mov ecx, 1000
    b"\x48\xf7\xf1",         // div rcx
    b"\x48\x89\x46\x08",     // mov [rsi + 8], rax
    b"\x31\xc0\xc3",         // done: xor eax, eax; ret
];

const TIME: &[&[u8]] = &[
    b"\x57",                 // push rdi
    b"\x48\x83\xec\x10",     // sub rsp, 16
    b"\x48\x89\xe6",         // mov rsi, rsp
    b"\x31\xff",             // xor edi, edi
    b"\xe8\x80\xff\xff\xff", // call CLOCK_GETTIME
    b"\x58\x5a\x5f",         // pop rax; pop rdx; pop rdi
    b"\x48\x85\xff",         // test rdi, rdi
    b"\x74\x03",             // jz done
    b"\x48\x89\x07",         // mov [rdi], rax
    b"\xc3",                 // done: ret
];

const GETCPU: &[&[u8]] = &[
    b"\x31\xc0",     // xor eax, eax
    b"\x48\x85\xff", // test rdi, rdi
    b"\x74\x02",     // jz node
    b"\x89\x07",     // mov [rdi], eax
    b"\x48\x85\xf6", // node: test rsi, rsi
    b"\x74\x02",     // jz done
    b"\x89\x06",     // mov [rsi], eax
    b"\xc3",         // done: ret
];

/// Without this function, callers make the system call.
const GETRANDOM: &[&[u8]] = &[
    b"\x48\xc7\xc0\xda\xff\xff\xff", // mov rax, -ENOSYS
    b"\xc3",                         // ret
];

/// The relative calls in the code depend on this order.
pub(in crate::traced) fn functions() -> [(&'static str, Vec<u8>); 5] {
    [
        ("__vdso_clock_gettime", CLOCK_GETTIME),
        ("__vdso_gettimeofday", GETTIMEOFDAY),
        ("__vdso_time", TIME),
        ("__vdso_getcpu", GETCPU),
        ("__vdso_getrandom", GETRANDOM),
    ]
    .map(|(name, code)| (name, code.concat()))
}

/// `mov eax, address; jmp rax`
pub(in crate::traced) fn jump(address: u32) -> Vec<u8> {
    [&[0xb8][..], &address.to_le_bytes(), &[0xff, 0xe0]].concat()
}
