//! Reads names and links from a text file or a spreadsheet's export. Every row that is not empty becomes a submission
//! or a note.

use scenarios::format::homework::student_key;
use scenarios::teaching::Link;

/// Column separators. Of two that fit equally well, the later one is less likely to be part of a name.
const SEPARATORS: [char; 4] = [',', '|', ';', '\t'];
/// Titles of the column of names, in order of preference.
const NAME_TITLES: [&str; 5] = ["student", "name", "student name", "full name", "your name"];
const LINK_TITLES: [&str; 3] = ["link", "links", "url"];
/// The maximum number of lines in a quoted cell or a wrapped link.
const ROW_LINES_MAX: usize = 500;

/// The contents of a file of links.
#[derive(Default)]
pub struct Sheet {
    pub submissions: Vec<Submission>,
    /// One note for each row that is no submission: a title, a header or a comment.
    pub notes: Vec<String>,
}

/// One link, or a row without any.
pub struct Submission {
    /// The line on which the row begins, from 1.
    pub line: usize,
    /// The name beside the link. May be empty.
    pub name: String,
    pub link: Option<Link>,
}

struct Row {
    line: usize,
    /// The text of each cell, without its links.
    cells: Vec<String>,
    links: Vec<Link>,
}

/// Parses a file of links. `name_column` is a title or a number from 1.
pub fn parse(text: &str, name_column: Option<&str>) -> Result<Sheet, String> {
    let records = records(&text.replace("&amp;", "&").replace(['\u{feff}', '\u{200b}', '\u{1a}'], ""));
    let separator = separator(&records);
    let mut rows: Vec<Row> = records.iter().map(|(line, text)| Row::of(*line, text, separator)).collect();
    rows.retain(|row| !row.links.is_empty() || row.texts().next().is_some());
    let first_link = rows.iter().position(|row| !row.links.is_empty());
    let first_link =
        first_link.ok_or("found no link; each row needs the text of \"Copy link to hand in\"")?;
    let title = name_column.filter(|column| column.parse::<usize>().is_err());
    let header = rows[..first_link].iter().find(|row| row.is_header(title));
    let column = column_of_names(&rows, header, name_column)?;
    let mut sheet = Sheet::default();
    for row in &rows {
        let (line, text) = (row.line, row.texts().collect::<Vec<_>>().join(", "));
        let is_heading = header.is_some_and(|header| line < header.line || row.cells == header.cells);
        if row.links.is_empty()
            && (is_heading || ["# ", "sep=", "```"].iter().any(|start| text.starts_with(start)))
        {
            sheet
                .notes
                .push(format!("line {line} is a heading or a comment: \"{}\"", files::shortened(&text, 60)));
            continue;
        }
        let name = column.and_then(|column| row.cells.get(column).cloned()).unwrap_or(text);
        for index in 0..row.links.len().max(1) {
            sheet.submissions.push(Submission {
                line,
                name: name.clone(),
                link: row.links.get(index).cloned(),
            });
        }
    }
    Ok(sheet)
}

/// Returns the index of the column of names, or `None` if the name is all the text beside a link.
fn column_of_names(rows: &[Row], header: Option<&Row>, asked: Option<&str>) -> Result<Option<usize>, String> {
    let titled = |title: &str| header?.column(title);
    if let Some(asked) = asked {
        let index = asked.parse::<usize>().map_or_else(|_| titled(asked), |number| number.checked_sub(1));
        let has_names = |index: &usize| {
            rows.iter().any(|row| {
                !row.links.is_empty() && row.cells.get(*index).is_some_and(|cell| !cell.is_empty())
            })
        };
        return index
            .filter(has_names)
            .map(Some)
            .ok_or(format!("--name-column: found no names in a column \"{asked}\""));
    }
    let column = NAME_TITLES.into_iter().find_map(titled);
    let linked = rows.iter().filter(|row| !row.links.is_empty());
    if column.is_none() && 2 * linked.clone().filter(|row| row.texts().count() > 1).count() > linked.count() {
        return Err(
            "several columns could hold the names; choose one with --name-column TITLE or NUMBER".into()
        );
    }
    Ok(column)
}

impl Row {
    fn of(line: usize, text: &str, separator: Option<char>) -> Row {
        let mut row = Row { line, cells: Vec::new(), links: Vec::new() };
        for cell in cells(text, separator) {
            let (mut words, mut links) = (Vec::new(), Vec::<String>::new());
            for word in cell.split_inclusive(char::is_whitespace) {
                match links.last_mut() {
                    _ if Link::parse(word).is_some() => links.push(word.to_string()),
                    // A typed link may contain spaces, and a pasted one line breaks.
                    Some(link) if !is_closed(link) => link.push_str(word),
                    _ => words.extend(word.split_whitespace()),
                }
            }
            row.links.extend(links.iter().filter_map(|link| Link::parse(without_punctuation(link))));
            row.cells.push(words.join(" ").trim_end_matches([':', ',']).trim_matches('"').to_string());
        }
        row
    }

    fn texts(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
    }

    fn column(&self, title: &str) -> Option<usize> {
        self.cells.iter().position(|cell| student_key(cell) == student_key(title))
    }

    fn is_header(&self, name_title: Option<&str>) -> bool {
        let titles = || NAME_TITLES.into_iter().chain(LINK_TITLES).chain(name_title);
        let is_title = |text: &str| titles().any(|title| student_key(title) == student_key(text));
        self.texts().any(|cell| is_title(cell) || cell.split(' ').all(is_title))
    }
}

/// Removes the quotes or brackets after a link's closing `&end`.
fn without_punctuation(link: &str) -> &str {
    let bare = link.trim_end_matches(|c: char| !c.is_alphanumeric());
    if bare.ends_with("&end") { bare } else { link }
}

fn is_closed(link: &str) -> bool {
    without_punctuation(link).ends_with("&end")
}

/// Splits the text into rows, each with its line number. A row continues inside quotes or a wrapped link, but never
/// takes in a second link, so a stray quote cannot hide another student's.
fn records(text: &str) -> Vec<(usize, String)> {
    let lines: Vec<&str> = text.lines().collect();
    let has_link = |line: &str| Link::parse(line).is_some();
    let has_odd_quotes = |line: &str| line.matches('"').count() % 2 == 1;
    let (mut records, mut start) = (Vec::new(), 0);
    while let Some(&first) = lines.get(start) {
        let rest = lines[start + 1..].iter().copied().take(ROW_LINES_MAX);
        let last = if has_odd_quotes(first) && opens_cell(first) {
            let mut links = usize::from(has_link(first));
            let mut own = rest.take_while(|line| {
                links += usize::from(has_link(line));
                links <= 1
            });
            own.position(has_odd_quotes)
        } else if first.contains('#') && !first.contains("&end") {
            let mut link = first.trim().to_string();
            rest.map(str::trim)
                .take_while(|line| !line.contains(['#', ' ']) && !line.contains(SEPARATORS))
                .position(|line| {
                    link.push_str(line);
                    is_closed(&link)
                })
        } else {
            None
        };
        let end = start + last.map_or(1, |last| last + 2);
        records.push((start + 1, lines[start..end].join("\n")));
        start = end;
    }
    records
}

/// Returns whether the last quote that is not doubled begins a cell. One inside a cell is only text.
fn opens_cell(line: &str) -> bool {
    let line = line.replace("\"\"", "");
    let before = line.rsplit_once('"').map(|(before, _)| before.trim_end_matches(' '));
    before.is_some_and(|before| before.is_empty() || before.ends_with(SEPARATORS))
}

/// Returns the separator that most often gives a link a cell of its own.
fn separator(records: &[(usize, String)]) -> Option<char> {
    let is_link = |cell: &String| {
        let page = cell.trim().split('#').next().unwrap_or_default();
        !page.contains(SEPARATORS) && !page.contains(' ') && Link::parse(cell).is_some()
    };
    let score = |separator: &char| {
        let rows = records.iter().map(|(_, text)| cells(text, Some(*separator)));
        rows.filter(|cells| cells.len() > 1 && cells.iter().any(is_link)).count()
    };
    SEPARATORS.into_iter().max_by_key(score).filter(|separator| score(separator) > 0)
}

fn cells(record: &str, separator: Option<char>) -> Vec<String> {
    let mut reader = csv::ReaderBuilder::new();
    // The text is one record, whatever line breaks it has. Decoded text has no carriage returns.
    reader.has_headers(false).flexible(true).terminator(csv::Terminator::Any(b'\r'));
    reader.delimiter(separator.unwrap_or('\0') as u8).quoting(record.matches('"').count().is_multiple_of(2));
    let mut cells = csv::StringRecord::new();
    // Reading from a `&str` has no I/O or UTF-8 errors.
    let _ = reader.from_reader(record.as_bytes()).read_record(&mut cells);
    cells.iter().map(String::from).collect()
}
