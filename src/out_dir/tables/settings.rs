//! The columns of `runs.csv` for the settings in which candidates differ. Quantities become numbers in one unit.

use studies::varied::{Quantity, Setting};

use super::runs::text_cell;

/// Returns the column's name with its unit, and each candidate's cell. The cells are numbers if all values are
/// quantities of one kind or `None`, and text otherwise.
pub fn column(setting: &Setting) -> (String, Vec<String>) {
    let values = (0..setting.values.len()).map(|candidate| setting.value(candidate).unwrap_or_default());
    let Some(quantity) = setting.quantity() else {
        return (setting.path.clone(), values.map(text_cell).collect());
    };
    let unit = match quantity {
        Quantity::Number | Quantity::Share => "",
        Quantity::Milliseconds => "_ms",
        Quantity::PerSecond => "_per_s",
        Quantity::Bytes => "_bytes",
        Quantity::BytesPerSecond => "_bytes_per_s",
    };
    let unit = if setting.path.ends_with(unit) { "" } else { unit };
    let number = |value| quantity.parse(value).map(|number| number.to_string()).unwrap_or_default();
    (format!("{}{unit}", setting.path), values.map(number).collect())
}

#[cfg(test)]
mod tests {
    use super::{Setting, column};

    #[test]
    fn quantities_become_numbers_in_one_unit() {
        for (values, name, cells) in [
            (["3", "1_000", "-2"], "x", ["3", "1000", "-2"]),
            (["10%", "0.5", "None"], "x", ["0.1", "0.5", ""]),
            (["500us", "Some(\"2s\")", "Fixed(1ms)"], "x_ms", ["0.5", "2000", "1"]),
            (["50/s", "30/min", "None"], "x_per_s", ["50", "0.5", ""]),
            (["1KiB", "100", "2MB"], "x_bytes", ["1024", "100", "2000000"]),
            (["1MB/s", "1KiB/s", "None"], "x_bytes_per_s", ["1000000", "1024", ""]),
            (["1ms", "Uniform(1ms, 2ms)", "None"], "x", ["1ms", "\"Uniform(1ms, 2ms)\"", "none"]),
            (["\"=1\"", "inf", "true"], "x", ["'=1", "inf", "true"]),
        ] {
            let setting = Setting { path: "x".into(), values: values.map(|value| Some(value.into())).into() };
            assert_eq!(column(&setting), (name.to_string(), cells.map(String::from).into()), "{values:?}");
        }
    }
}
