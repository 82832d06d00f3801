//! The machine code that replaces the functions of the vDSO.

/// `svc 0`
pub(in crate::traced) const SYSCALL: [u8; 4] = 0xd400_0001_u32.to_le_bytes();

const CLOCK_GETTIME: &[u32] = &[
    0xd2ae_0009, // mov x9, PAGE
    0x7100_2c1f, // cmp w0, 11
    0x5400_0288, // b.hi slow
    0x5281_7e6a, // mov w10, the set of monotonic and wall clocks
    0x1ac0_254a, // lsr w10, w10, w0
    0x3600_022a, // tbz w10, 0, slow
    0xa940_312b, // ldp x11, x12, [x9]
    0xb400_01eb, // cbz x11, slow
    0x5281_242a, // mov w10, the set of wall clocks
    0x1ac0_254a, // lsr w10, w10, w0
    0x3600_004a, // tbz w10, 0, count
    0xf940_092c, // ldr x12, [x9, 16]
    0xcb0b_018c, // count: sub x12, x12, x11
    0xd100_056b, // sub x11, x11, 1
    0xf900_012b, // str x11, [x9]
    0x5299_400a, // mov w10, the lower half of 1000000000
    0x72a7_734a, // movk w10, its upper half, lsl 16
    0x9aca_098b, // udiv x11, x12, x10
    0x9b0a_b16c, // msub x12, x11, x10, x12
    0xa900_302b, // stp x11, x12, [x1]
    0xd280_0000, // mov x0, 0
    0xd65f_03c0, // ret
    0xd280_0e28, // slow: mov x8, SYS_clock_gettime
    0xd400_0001, // svc 0
    0xd65f_03c0, // ret
];

const GETTIMEOFDAY: &[u32] = &[
    0xb400_0140, // cbz x0, done
    0xaa00_03e1, // mov x1, x0
    0xd280_0000, // mov x0, 0
    0xaa1e_03ef, // mov x15, x30
    0x97ff_ffe3, // bl CLOCK_GETTIME
    0xaa0f_03fe, // mov x30, x15
    0xf940_0429, // ldr x9, [x1, 8]
    0xd280_7d0a, // mov x10, 1000
    0x9aca_0929, // udiv x9, x9, x10
    0xf900_0429, // str x9, [x1, 8]
    0xd65f_03c0, // done: ret
];

/// Without this function, callers make the system call.
const GETRANDOM: &[u32] = &[
    0x9280_04a0, // mov x0, -ENOSYS
    0xd65f_03c0, // ret
];

/// The relative call in the code depends on this order.
pub(in crate::traced) fn functions() -> [(&'static str, Vec<u8>); 3] {
    [
        ("__kernel_clock_gettime", CLOCK_GETTIME),
        ("__kernel_gettimeofday", GETTIMEOFDAY),
        ("__kernel_getrandom", GETRANDOM),
    ]
    .map(|(name, code)| (name, bytes(code)))
}

/// `bti c; mov x16, lower half; movk x16, upper half, lsl 16; br x16`
pub(in crate::traced) fn jump(address: u32) -> Vec<u8> {
    bytes(&[
        0xd503_245f,
        0xd280_0010 | (address & 0xffff) << 5,
        0xf2a0_0010 | (address >> 16) << 5,
        0xd61f_0200,
    ])
}

fn bytes(code: &[u32]) -> Vec<u8> {
    code.iter().flat_map(|instruction| instruction.to_le_bytes()).collect()
}
