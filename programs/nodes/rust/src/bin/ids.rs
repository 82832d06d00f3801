//! A node for the debugger's tests, which `rustc` compiles alone. Its eighth id repeats the first.

fn field<'a>(line: &'a str, name: &str) -> &'a str {
    let (_, rest) = line.split_once(&format!("\"{name}\":")).expect("a field");
    rest.split([',', '}']).next().unwrap_or_default().trim_matches('"')
}

fn next_id(count: usize) -> usize {
    count % 7
}

fn main() {
    for (count, line) in std::io::stdin().lines().map_while(Result::ok).enumerate() {
        let [client, me, kind, request] = ["src", "dest", "type", "msg_id"].map(|name| field(&line, name));
        let body = format!(r#"{{"type":"{kind}_ok","in_reply_to":{request},"id":{}}}"#, next_id(count));
        println!(r#"{{"src":"{me}","dest":"{client}","body":{body}}}"#);
    }
}
