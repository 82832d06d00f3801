//! Measures the machine code in a binary. Its size predicts the time of a build, and has no noise.

use object::{File, Object, ObjectSection, SectionKind};

use super::verdict::Figures;
use crate::binary::Binary;

/// Measures the executable sections, in KiB. Embedded data, such as the page's engine and the library, does not count.
///
/// # Errors
/// Fails if the binary is not a readable ELF file.
pub fn measure(squall: &Binary) -> Result<Figures, String> {
    let path = squall.0.display();
    let bytes = std::fs::read(&squall.0).map_err(|error| format!("{path}: {error}"))?;
    let size = code_bytes(&bytes).map_err(|error| format!("{path}: {error}"))?;
    Ok(Figures::from([("squall".into(), size as f64 / 1024.0)]))
}

fn code_bytes(binary: &[u8]) -> object::Result<u64> {
    let file = File::parse(binary)?;
    Ok(file.sections().filter(|section| section.kind() == SectionKind::Text).map(|code| code.size()).sum())
}

#[cfg(test)]
mod tests {
    use object::write::Object;
    use object::{Architecture, BinaryFormat, Endianness, SectionKind};

    use super::code_bytes;

    #[test]
    fn only_executable_sections_count() {
        let mut file = Object::new(BinaryFormat::Elf, Architecture::X86_64, Endianness::Little);
        for (name, kind, size) in [
            (".text", SectionKind::Text, 300),
            (".init", SectionKind::Text, 20),
            (".rodata", SectionKind::ReadOnlyData, 4_000),
            (".data", SectionKind::Data, 5_000),
            (".debug_line", SectionKind::Debug, 6_000),
        ] {
            let section = file.add_section(Vec::new(), name.into(), kind);
            file.append_section_data(section, &vec![0; size], 1);
        }
        assert_eq!(code_bytes(&file.write().expect("a valid file")), Ok(320));
    }

    #[test]
    fn a_script_has_no_size() {
        assert!(code_bytes(b"#!/bin/sh\nexec squall \"$@\"\n").is_err());
    }
}
