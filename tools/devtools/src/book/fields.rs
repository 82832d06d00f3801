//! Generates the book's tables of fields and variants from type descriptions.

use scenarios::format::schema::FILE_SHAPE;
use sim_core::types::describe::{Description, Member, Shape};

/// Prefix of a table placeholder. A line such as `<!-- table: model.Raft.persistence -->` is replaced by the table for
/// the type at that path.
const MARKER: &str = "<!-- table:";

/// Renders a type's members as a Markdown table. Each variant is followed by its fields.
pub fn table(of: &Description) -> String {
    let head = if of.is_enum { "| value | content | meaning |" } else { "| field | type | meaning |" };
    let mut text = format!("{head}\n|---|---|---|\n");
    for member in of.members.iter() {
        text += &row(member.name, member);
        if let Shape::Fields(fields) = member.shape {
            text.extend(fields.iter().map(|field| row(&format!("{}.{}", member.name, field.name), field)));
        }
    }
    text
}

fn row(name: &str, member: &Member) -> String {
    let of = Some(member.shape.to_string()).filter(|of| !of.is_empty());
    format!(
        "| `{name}` | {} | {} |\n",
        of.map(|of| format!("`{of}`")).unwrap_or_default(),
        cell(&member.documentation())
    )
}

/// Escapes a doc comment for a table cell. Removes rustdoc links, which do not work in the book.
pub fn cell(text: &str) -> String {
    text.replace("[`", "`").replace("`]", "`").replace('|', "\\|")
}

/// Replaces each table placeholder in `chapter` with its table.
///
/// # Errors
/// Returns the path of a placeholder that names no struct or enum.
pub fn with_tables(chapter: &str) -> Result<String, String> {
    let line = |line: &str| {
        let Some(path) = line.strip_prefix(MARKER) else { return Ok(line.to_string()) };
        let path = path.trim_end().trim_end_matches("-->").trim();
        let mut names = path.split('.').filter(|name| !name.is_empty());
        let shape = names.try_fold(FILE_SHAPE, |shape, name| Some(shape.member(name)?.shape));
        shape
            .and_then(Shape::description)
            .map(|of| table(&of))
            .ok_or_else(|| format!("no table for \"{path}\""))
    };
    chapter.split_inclusive('\n').map(line).collect()
}
