//! Parsing of a column of arrival times (seconds or dates) from a CSV-like table. Detects the delimiter and the decimal
//! separator, and skips title and header rows.

use crate::date::parse_timestamp;
use crate::number::{self, DecimalSeparator};
use crate::table::{Row, Table, TableError, error_at, separator};

/// The arrival times read from a table, in row order.
#[derive(Clone, Debug, PartialEq)]
pub struct ArrivalTimes {
    /// The arrival times in seconds. None is negative.
    pub values: Vec<f64>,
    /// The header of the time column, if the table has one.
    pub heading: Option<String>,
    /// The earliest timestamp, which becomes second 0. `None` unless the column contains dates or Unix times.
    pub origin: Option<String>,
}

/// Values of at least this many seconds are taken to be Unix times rather than offsets.
const MIN_UNIX_TIME: f64 = 1e9;
const MAX_UNIX_TIME: f64 = 4.1e9;

/// Parses arrival times from the column that its header or its dates identify, or else from the first column. The default
/// unit is seconds; a header such as `time_ms` selects another. Dates such as `2026-03-01T12:00:00Z`, and Unix times,
/// become seconds since the earliest.
///
/// # Errors
/// Returns the position of the first invalid or ambiguous value.
pub fn parse_arrival_times(text: &str) -> Result<ArrivalTimes, TableError> {
    let lines: Vec<&str> = text.lines().collect();
    let (separator, skipped) = separator(&lines);
    let table = Table::new(text, separator, skipped);
    let all_cells = table.cells();
    let mut rows = table.rows(&all_cells);
    let (heading, data) = find_header(&rows, &lines)?;
    let names = heading.map_or(Vec::new(), |heading| rows[heading].cells.to_vec());
    rows.drain(..data);
    if rows.is_empty() {
        return Err(TableError {
            line: 1,
            column: 1,
            reason: "expected a table with seconds in it, found none".into(),
        });
    }
    if separator == b',' {
        join_decimal_commas(&mut rows, &names, &lines)?;
    }
    validate_rows(&rows, &names, &lines)?;
    let column = match heading {
        Some(_) => time_column(&names, &rows, &lines)?,
        None => 0,
    };
    let heading = names.get(column).filter(|name| !name.is_empty()).map(|name| (*name).to_owned());
    // nginx's `msec` is a Unix time in seconds.
    let is_nginx = heading.as_deref() == Some("msec")
        && rows[0]
            .cells
            .get(column)
            .is_some_and(|cell| cell.parse().is_ok_and(|time: f64| time >= MIN_UNIX_TIME));
    let unit = if is_nginx { 1.0 } else { unit(heading.as_deref().unwrap_or("")) };
    let cells: Vec<(usize, &str)> =
        rows.iter().map(|row| (row.line, row.cells.get(column).copied().unwrap_or(""))).collect();
    if let Some((first, _)) = cells.iter().find_map(|(_, cell)| Some((*cell, parse_timestamp(cell)?))) {
        return parse_dates(&cells, first, &lines).map(|(values, origin)| ArrivalTimes {
            values,
            heading,
            origin,
        });
    }
    let sign = decimal_separator(&cells, &rows, separator, &lines)?;
    let value = |(line, cell): &(usize, &str)| {
        let seconds = number::parse(cell, sign).map(|number| number * unit).filter(|seconds| *seconds >= 0.0);
        seconds.ok_or_else(|| {
            let is_date = cell.trim_start_matches('-').contains([':', '/', '-']);
            let hint =
                if is_date { "; write dates with the year first, as in 2026-03-01T12:00:00Z" } else { "" };
            error_at(*line, cell, &lines, format!("expected seconds, 0 or more, found \"{cell}\"{hint}"))
        })
    };
    let values: Vec<f64> = cells.iter().map(value).collect::<Result<_, _>>()?;
    count_from_earliest(values, &cells, &lines).map(|(values, origin)| ArrivalTimes {
        values,
        heading,
        origin,
    })
}

/// Returns the column of the arrivals in a table with a header. A name such as `request_time` may also be a duration.
fn time_column(names: &[&str], rows: &[Row], lines: &[&str]) -> Result<usize, TableError> {
    let cell =
        |row: &Row, column: usize| row.cells.get(column).map_or(String::new(), |cell| cell.replace(',', "."));
    let number = |row: &Row, column: usize| cell(row, column).parse::<f64>().ok();
    let has_dates = |column: &usize| parse_timestamp(&cell(&rows[0], *column)).is_some();
    let has_unix_times = |column: &usize| number(&rows[0], *column).is_some_and(|time| time >= MIN_UNIX_TIME);
    let rises = |column: &usize| rows.iter().filter_map(|row| number(row, *column)).is_sorted();
    let columns = || 0..names.len();
    let named = || columns().filter(|column| is_time(names[*column]));
    let is_duration = |column: &usize| words(names[*column]).any(|word| DURATION.contains(&word.as_str()));
    let found = columns()
        .find(|column| is_only_time(names[*column]))
        .or_else(|| named().find(|column| has_dates(column) || has_unix_times(column)))
        .or_else(|| named().find(|column| !is_duration(column)))
        .or_else(|| columns().find(has_dates))
        .or_else(|| columns().find(|column| names[*column] == "msec" && has_unix_times(column)))
        .or_else(|| named().find(rises));
    match (found, named().next()) {
        (None, Some(column)) => {
            let reason = format!(
                "the column \"{}\" seems to hold durations; name the column of the arrivals \"time\"",
                names[column]
            );
            Err(error_at(rows[0].line, rows[0].cells.get(column).copied().unwrap_or(""), lines, reason))
        }
        _ => Ok(found.unwrap_or(0)),
    }
}

/// Converts Unix times to seconds since the earliest, and also names that time. Other values stay as they are.
fn count_from_earliest(
    values: Vec<f64>,
    cells: &[(usize, &str)],
    lines: &[&str],
) -> Result<(Vec<f64>, Option<String>), TableError> {
    let Some(absolute) = values.iter().position(|seconds| *seconds >= MIN_UNIX_TIME) else {
        return Ok((values, None));
    };
    // The magnitude tells seconds, milliseconds, microseconds and nanoseconds apart.
    let per_second = |time: f64| [1e9, 1e6, 1e3, 1.0].into_iter().find(|count| time / count >= MIN_UNIX_TIME);
    let scale = per_second(values[absolute]);
    if scale.is_some_and(|scale| values[absolute] / scale > MAX_UNIX_TIME) {
        let (line, cell) = cells[absolute];
        let reason =
            format!("\"{cell}\" is no Unix time before 2100; write a date as in 2026-03-01T12:00:00Z");
        return Err(error_at(line, cell, lines, reason));
    }
    if let Some(odd) = values.iter().position(|time| per_second(*time) != scale) {
        let ((line, cell), (_, unix)) = (cells[odd], cells[absolute]);
        let reason = format!("expected a Unix time with as many digits as \"{unix}\", found \"{cell}\"");
        return Err(error_at(line, cell, lines, reason));
    }
    let earliest = (0..values.len()).min_by(|a, b| values[*a].total_cmp(&values[*b])).unwrap_or(absolute);
    // A Unix time in a double is exact to a microsecond.
    let since = |time: &f64| ((time - values[earliest]) / scale.unwrap_or(1.0) * 1e6).round() / 1e6;
    let origin = Some(format!("the Unix time {}", cells[earliest].1));
    Ok((values.iter().map(since).collect(), origin))
}

/// Converts dates to seconds since the earliest date, and also returns that date. `first` is any cell with a valid
/// date.
fn parse_dates(
    cells: &[(usize, &str)],
    first: &str,
    lines: &[&str],
) -> Result<(Vec<f64>, Option<String>), TableError> {
    let has_zone = parse_timestamp(first).is_some_and(|parsed| parsed.has_zone);
    let read = |&(line, cell): &(usize, &str)| match parse_timestamp(cell) {
        Some(parsed) if parsed.has_zone == has_zone => Ok(parsed.ns),
        Some(_) => {
            let reason = format!(
                "of \"{first}\" and \"{cell}\", only one states its time zone; add it to the other, as in 12:00:00Z"
            );
            Err(error_at(line, cell, lines, reason))
        }
        None => Err(error_at(
            line,
            cell,
            lines,
            format!("expected a date and time such as \"{first}\", found \"{cell}\""),
        )),
    };
    let instants: Vec<i64> = cells.iter().map(read).collect::<Result<_, _>>()?;
    let earliest = instants.iter().zip(cells).min_by_key(|(ns, _)| **ns);
    let Some((&start, (_, origin))) = earliest else { return Ok((Vec::new(), None)) };
    // The difference of two i64 timestamps can overflow i64.
    let since = |ns: &i64| (i128::from(*ns) - i128::from(start)) as f64 / 1e9;
    Ok((instants.iter().map(since).collect(), Some((*origin).to_owned())))
}

/// Returns the index of the header row, if any, and of the first data row. Single-cell title rows may precede the
/// header. Fails if a title or header starts with what looks like a missing or mistyped number.
fn find_header(rows: &[Row], lines: &[&str]) -> Result<(Option<usize>, usize), TableError> {
    const MISSING: [&str; 9] = ["nan", "n/a", "na", "null", "none", "nil", "inf", "infinity", "-"];
    let is_text = |row: &Row| !row.cells.iter().any(|cell| number::looks_numeric(cell));
    let texts = rows.iter().position(|row| !is_text(row)).unwrap_or(rows.len());
    let is_wide = rows.get(texts).is_some_and(|row| row.cells.len() > 1);
    let is_title = |row: &Row| match is_wide {
        true => row.cells.iter().skip(1).all(|cell| cell.is_empty()),
        false => row.cells.iter().any(|cell| cell.contains(' ')),
    };
    let is_named = |row: usize| !is_wide || rows[row].cells.first().is_some_and(|name| is_time(name));
    let last = texts.checked_sub(1).filter(|last| is_named(*last));
    let heading = rows[..texts].iter().position(|row| !is_title(row)).or(last);
    let data = heading.map_or(texts, |heading| heading + 1);
    for row in &rows[..data] {
        let cell = row.cells.first().copied().unwrap_or("");
        let is_damaged = MISSING.contains(&cell.to_lowercase().as_str())
            || (cell.starts_with('#') && cell.len() > 1 && !cell.starts_with("# "))
            || (cell.is_empty() && !row.cells.iter().any(|name| is_time(name)))
            || is_almost_number(cell)
            || cell.split(' ').skip(1).any(|word| word.contains(['.', ',']) && number::looks_numeric(word));
        if is_damaged {
            return Err(error_at(
                row.line,
                cell,
                lines,
                format!("expected seconds or a heading, found \"{cell}\""),
            ));
        }
    }
    Ok((heading, data))
}

/// Returns true for a mistyped decimal number with at most two letters, such as `o.25` or `x0.5`.
fn is_almost_number(cell: &str) -> bool {
    let decimals = cell.rsplit(['.', ',']).next().filter(|end| end.len() < cell.len());
    decimals.is_some_and(|end| !end.is_empty() && end.bytes().all(|byte| byte.is_ascii_digit()))
        && cell.chars().filter(|c| c.is_alphabetic()).count() <= 2
}

/// Uses the header to interpret rows such as `0,25` or `1,200.5`. Such a row is one number if the header has one
/// column, and two cells if it has more. Without a header the row is ambiguous, which is an error.
fn join_decimal_commas<'a>(
    rows: &mut [Row<'a>],
    names: &[&str],
    lines: &[&'a str],
) -> Result<(), TableError> {
    let whole = |row: &Row| lines.get(row.line - 1).copied().map_or("", str::trim);
    let is_number = |row: &Row| {
        let text = whole(row);
        number::parse(text, DecimalSeparator::Point)
            .or(number::parse(text, DecimalSeparator::Comma))
            .is_some()
            || parse_timestamp(text).is_some()
    };
    let Some(first) = rows.iter().position(|row| row.cells.len() > 1) else { return Ok(()) };
    let is_ambiguous = names.is_empty() && (are_split_numbers(rows) || are_split_dates(rows));
    if !is_ambiguous && (names.len() > 1 || !rows.iter().all(is_number)) {
        return Ok(());
    }
    if names.is_empty() {
        let text =
            if is_ambiguous { rows[first].cells[..2].join(",") } else { whole(&rows[first]).to_owned() };
        let reason = format!(
            "\"{text}\" is one number or two columns; write a decimal point, or put a heading such as \"time,size\" above"
        );
        return Err(error_at(rows[first].line, &text, lines, reason));
    }
    rows.iter_mut().for_each(|row| row.cells = vec![whole(row)].into());
    Ok(())
}

/// Returns true if the first two cells of every row look like one number split at its decimal comma, as in `0,25,/a`.
/// Both cells must be digits, and the joined numbers must increase.
fn are_split_numbers(rows: &[Row]) -> bool {
    let digits = |cell: &str| cell.parse::<u32>().ok();
    let parts = |row: &Row| match &*row.cells {
        [whole, decimals, ..] if decimals.len() <= 6 => {
            Some((digits(whole)?, format!("0.{decimals}").parse::<f64>().ok()?))
        }
        _ => None,
    };
    let Some(parts) = rows.iter().map(parts).collect::<Option<Vec<_>>>() else { return false };
    let stays = |pair: &[(u32, f64)]| pair[0].0 == pair[1].0;
    parts.windows(2).all(|pair| pair[0].0 < pair[1].0 || stays(pair) && pair[0].1 < pair[1].1)
        && (parts.len() == 1 || parts.windows(2).any(stays))
}

/// Returns true if the first two cells of every row look like a log timestamp split before its milliseconds, as in
/// `12:00:00,250,/a`.
fn are_split_dates(rows: &[Row]) -> bool {
    let is_split = |row: &Row| match &*row.cells {
        [date, millis, ..] => {
            millis.len() == 3
                && millis.bytes().all(|byte| byte.is_ascii_digit())
                && !date.contains('.')
                && parse_timestamp(date).is_some()
        }
        _ => false,
    };
    rows.iter().all(is_split)
}

/// Rejects an unclosed quotation mark, and rows with more cells than the header.
fn validate_rows(rows: &[Row], names: &[&str], lines: &[&str]) -> Result<(), TableError> {
    let filled = |row: &Row| row.cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1);
    let is_open = |row: &&Row| row.cells.last().is_some_and(|cell| cell.contains('\n'));
    if let Some(row) = rows.last().filter(is_open) {
        let reason = "a quotation mark opens here and does not close".into();
        return Err(error_at(row.line, "\"", lines, reason));
    }
    match rows.iter().find(|row| names.len() > 1 && filled(row) > names.len()) {
        Some(row) => {
            let (cells, names) = (filled(row), names.len());
            let reason = format!("{cells} columns below a heading of {names}; write decimals with a point");
            Err(error_at(row.line, "", lines, reason))
        }
        None => Ok(()),
    }
}

const TIME: [&str; 12] =
    ["time", "timestamp", "ts", "t", "at", "seconds", "second", "sec", "s", "arrival", "arrivals", "offset"];

/// Words with which the access logs of servers and load balancers name a duration.
const DURATION: [&str; 10] = [
    "request",
    "response",
    "upstream",
    "processing",
    "service",
    "connect",
    "taken",
    "total",
    "latency",
    "duration",
];

/// Returns true if a column header contains a word for time.
fn is_time(name: &str) -> bool {
    words(name).any(|word| TIME.contains(&word.as_str()))
}

/// Returns true if a column header consists only of words for time and an optional unit.
fn is_only_time(name: &str) -> bool {
    let is_plain =
        |word: String| word.is_empty() || TIME.contains(&word.as_str()) || known_unit(&word).is_some();
    is_time(name) && words(name).all(is_plain)
}

/// Returns the length in seconds of the unit that a header names, or 1 if it names none.
fn unit(heading: &str) -> f64 {
    words(heading).find_map(|word| known_unit(&word)).unwrap_or(1.0)
}

fn known_unit(word: &str) -> Option<f64> {
    match word {
        "ms" | "msec" | "millis" | "milliseconds" => Some(1e-3),
        "us" | "µs" | "μs" | "usec" | "micros" | "microseconds" => Some(1e-6),
        "ns" | "nsec" | "nanos" | "nanoseconds" => Some(1e-9),
        "min" | "mins" | "minute" | "minutes" => Some(60.0),
        "h" | "hr" | "hrs" | "hour" | "hours" => Some(3_600.0),
        "d" | "day" | "days" => Some(86_400.0),
        _ => None,
    }
}

/// Splits a header such as `time_ms`, `Time (ms)` or `timeMs` into lowercase words.
fn words(name: &str) -> impl Iterator<Item = String> {
    let begins = |(at, c): (usize, char)| c.is_uppercase() && name[..at].ends_with(char::is_lowercase);
    let humps = name.char_indices().filter(|parsed| begins(*parsed)).map(|(at, _)| at);
    let mut bounds: Vec<usize> = humps.collect();
    bounds.push(name.len());
    let mut from = 0;
    let parts = bounds.into_iter().map(move |to| &name[std::mem::replace(&mut from, to)..to]);
    parts.flat_map(|part| part.split(|c: char| !c.is_alphanumeric())).map(str::to_lowercase)
}

/// Infers the decimal separator from the time column, or failing that from the other columns.
fn decimal_separator(
    cells: &[(usize, &str)],
    rows: &[Row],
    separator: u8,
    lines: &[&str],
) -> Result<DecimalSeparator, TableError> {
    let mut found: Option<(DecimalSeparator, &str)> = None;
    for &(line, cell) in cells {
        let Some(sign) = number::infer_separator(cell) else { continue };
        match found {
            Some((other, before)) if other != sign => {
                let reason = format!("\"{cell}\" uses a different decimal separator from \"{before}\"");
                return Err(error_at(line, cell, lines, reason));
            }
            _ => found = Some((sign, cell)),
        }
    }
    let proof =
        |cell: &str| number::infer_separator(cell).filter(|sign| number::parse(cell, *sign).is_some());
    let mut others = rows.iter().flat_map(|row| row.cells.iter()).filter_map(|cell| Some((proof(cell)?, "")));
    if let (None, Some(first)) = (found, others.next())
        && others.all(|other| other == first)
    {
        found = Some(first);
    }
    if let Some((sign, _)) = found {
        return Ok(sign);
    }
    match cells.iter().find(|(_, cell)| cell.contains(',')) {
        None => Ok(DecimalSeparator::Point),
        // Locales that delimit columns with semicolons use a decimal comma.
        Some(_) if separator == b';' => Ok(DecimalSeparator::Comma),
        Some(&(line, cell)) => {
            let reason = format!(
                "\"{cell}\" is ambiguous: the comma may separate thousands or decimals; write a decimal point"
            );
            Err(error_at(line, cell, lines, reason))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::parse_arrival_times;

    #[test]
    fn the_same_instants_however_a_spreadsheet_saves_them() {
        for text in [
            "0.25\n2.75\n",
            "0.25,/a\n2.75,/b;c\n",
            "time,url\n0.25,/a\n2.75,/b\n",
            "# Exported: 2017-12-15\n# time,url\n0.25,/a\n2.75,/b\n",
            "Arrivals of Monday\n\nTime (s),URL\n0.25,/a\n,\n2.75,/b\n",
            "0,25;/a\n2,75;/b\n",
            "sep=;\nZeit;URL\n0,25;/a\n2,75;/b\n;\n",
            "time\turl\n0,25\t/a\n2,75\t/b\n",
            "\"0,25\",\"/a, b\"\n\"2,75\",\"/b\"\n",
            "time\n0,25\n2,75\n",
            ",time\n0,0.25\n1,2.75\n",
            "url,time\n/a,0.25\n/b,2.75\n",
            "time_ms,url\n250,/a\n2750,/b\n",
            "url,arrivalTimeMs\n/a,250\n/b,2750\n",
            "user,time,url\n17,0.25,/a\n3,2.75,/b\n",
            "latency_ms,time\n12,0.25\n9,2.75\n",
            "response_time,time,url\n0.9,0.25,/a\n0.8,2.75,/b\n",
            "time,url\n0.25,/a,\n2.75,/b,\n",
        ] {
            assert_eq!(parse_arrival_times(text).map(|found| found.values), Ok(vec![0.25, 2.75]), "{text}");
        }
        let thousands = |text: &str| parse_arrival_times(text).expect(text).values;
        assert_eq!(thousands("time\n\"1,200.5\"\n"), [1200.5]);
        assert_eq!(thousands("time\n1,200.5\n"), [1200.5]);
        assert_eq!(thousands("time;url\n1.200,5;/a\n"), [1200.5]);
        assert_eq!(thousands("time,size\n1,200\n"), [1.0]);
        assert_eq!(thousands("1,200,/a\n1,150,/b\n2,900,/c\n"), [1.0, 1.0, 2.0], "sizes in no order");
        assert_eq!(thousands("time_min\n0.1\n2\n"), [6.0, 120.0]);
        assert_eq!(thousands("time_days\n0.5\n"), [43_200.0]);
        assert_eq!(
            thousands("time;load\n250;0,5\n1.200;0,7\n"),
            [250.0, 1200.0],
            "the load has a decimal comma"
        );
        assert_eq!(thousands("time;load\n250;0.5\n1.200;0.7\n"), [250.0, 1.2]);
    }

    #[test]
    fn a_duration_is_not_taken_for_an_arrival() {
        for text in [
            "request_time,time_iso8601\n0.1,2026-03-01T12:00:00Z\n0.3,2026-03-01T12:00:02Z\n",
            "time-taken,date\n0.1,2026-03-01T12:00:00Z\n0.3,2026-03-01T12:00:02Z\n",
            "response_time,request_time\n0.1,1772366400\n0.3,1772366402\n",
            "request_time,msec\n0.1,1772366400.5\n0.3,1772366402.5\n",
            "response_time,start_time\n0.1,0\n0.3,2\n",
            "status,request_time\n200,0\n200,2\n",
        ] {
            assert_eq!(parse_arrival_times(text).map(|found| found.values), Ok(vec![0.0, 2.0]), "{text}");
        }
        let error = parse_arrival_times("status,request_time\n200,0.3\n200,0.1\n").expect_err("durations");
        assert!(error.reason.contains("seems to hold durations"), "{error:?}");
    }

    #[test]
    fn dates_count_from_the_earliest() {
        for text in [
            "2026-03-01T12:00:00Z\n2026-03-01T12:00:02.5Z\n",
            "2026-03-01 12:00:00,/a\n2026-03-01 12:00:02.500,/b\n",
            "time;url\n2026-03-01T12:00:00Z;/a\n2026-03-01T13:00:02,5+01:00;/b\n",
            "2026-03-01 12:00:00,000;/a\n2026-03-01 12:00:02,500;/b\n",
            "time\n2026-03-01 12:00:00,000\n2026-03-01 12:00:02,500\n",
            "url\ttimestamp\n/a\t2026-03-01T12:00:00Z\n/b\t2026-03-01T12:00:02.5Z\n",
            "\"2026-03-01T12:00:00Z\",\"/a\"\n\"2026-03-01T12:00:02.5Z\",\"/b\"\n",
        ] {
            let found = parse_arrival_times(text).expect(text);
            assert_eq!(found.values, [0.0, 2.5], "{text}");
            assert!(found.origin.is_some_and(|origin| origin.starts_with("2026-03-01")), "{text}");
        }
        let found = parse_arrival_times("2026-03-01T12:00:01Z\n2026-03-01T12:00:00Z\n").expect("dates");
        assert_eq!((found.values, found.origin.as_deref()), (vec![1.0, 0.0], Some("2026-03-01T12:00:00Z")));
    }

    #[test]
    fn what_is_in_doubt_or_wrong_is_told_with_its_place() {
        for (text, expected) in [
            ("0.25\nlater\n", "line 2, column 1: expected seconds, 0 or more, found \"later\""),
            ("time;url\n0,25;/a\n;/b\n", "line 3, column 1: expected seconds"),
            ("1734500000.5,/a\n0.75,/b\n", "line 2, column 1: expected a Unix time with as many digits"),
            ("1,200.5\n", "line 1, column 1: \"1,200.5\" is one number or two columns"),
            ("0,25\n0,5\n", "is one number or two columns"),
            ("0,25,/a\n", "line 1, column 1: \"0,25\" is one number or two columns"),
            ("0,25,/a\n0,75,/b\n2,5,/c\n", "line 1, column 1: \"0,25\" is one number or two columns"),
            ("\"1,200\",/a\n", "thousands or decimals"),
            (
                "0,25;/a\n1,200.5;/b\n",
                "line 2, column 1: \"1,200.5\" uses a different decimal separator from \"0,25\"",
            ),
            ("url,time\n/a,0.25\n/b,-1\n", "line 3, column 4: expected seconds"),
            ("2024-12-18 10:00:00,250\n", "is one number or two columns"),
            ("2024-12-18 10:00:00,250,/a\n2024-12-18 10:00:00,750,/b\n", "is one number or two columns"),
            ("\u{2212}1\n0.5\n", "line 1, column 1: expected seconds, 0 or more, found \"-1\""),
            ("2024-12-18 10:00:00,/a\n0.5,/b\n", "line 2, column 1: expected a date and time such as"),
            ("2024-12-18T10:00:00Z\n2024-12-18T10:00:00\n", "line 2, column 1: of"),
            ("18/12/2024 10:00,/a\n", "found \"18/12/2024 10:00\"; write dates with the year first"),
            ("12:30\n", "expected seconds"),
            ("time,url\nn/a,/a\n0.5,/b\n", "line 2, column 1: expected seconds, 0 or more, found \"n/a\""),
            ("time,url\n,/a\n0.5,/b\n", "line 2, column 1: expected seconds"),
            ("time\nNaN\n0.5\n", "line 2, column 1: expected seconds"),
            ("NaN\n0.5\n", "line 1, column 1: expected seconds or a heading"),
            (",/a\n0.5,/b\n", "line 1, column 1: expected seconds or a heading"),
            ("ca. 0.25,/a\n0.5,/b\n", "line 1, column 1: expected seconds or a heading"),
            ("time,url\n0,25,/a\n2,75,/b\n", "line 2, column 1: 3 columns below a heading of 2"),
            ("time,agent\n0.25,\"Mozilla\n0.5,curl\n", "line 2, column 6: a quotation mark opens here"),
            ("o.25\n0.5\n", "line 1, column 1: expected seconds or a heading"),
            ("time,url\n", "found none"),
            ("", "found none"),
        ] {
            let message = parse_arrival_times(text).expect_err(text).to_string();
            assert!(message.contains(expected), "{text:?}: {message}");
        }
    }
}
