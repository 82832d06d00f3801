//! Squall's command line with the register.

squall::main!(register::Register);
