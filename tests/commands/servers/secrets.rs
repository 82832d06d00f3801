//! What a report and stored runs make of an application's secrets and hidden files.

use super::applications::Application;
use super::{assert_says, in_folder};
use crate::common::{err, files_with};

#[test]
fn a_report_has_logs_and_disks_only_on_request_and_its_player_has_the_same_run() {
    let Some(application) = Application::new("sharing") else { return };
    application.write(".env", "WORD=hunter-one");
    application.write("credentials.json", "hunter-two");
    // No mask knows this encoding.
    application.write(
        "db.sh",
        ". ./.env; echo $WORD | tr a-z A-Z | tee kept; echo up; sleep 5.5; echo tired; sleep 0.1; sleep 99",
    );
    let faults =
        r#"faults=[(when: On(event: Logs("ti*ed")), target: Nodes(["db0"]), fault: Pause, duration: "1s")]"#;
    let run =
        |options: &str| in_folder(&application.0, &format!("run file.yaml --out report{options}"), &[faults]);
    let report = application.0.join("report");
    assert_says(&run(" --include-logs"), 0, "PASS");
    let files =
        ["servers/db0/disk/node/kept", "servers/db0/log"].map(|name| report.join(name).display().to_string());
    assert!(files.iter().all(|file| files_with(&report, "HUNTER-ONE").contains(file)));
    assert_eq!(files_with(&report, "hunter"), [""; 0]);
    assert_says(&run(""), 0, "--include-logs adds them");
    assert_eq!(files_with(&report, "HUNTER"), [""; 0]);
    assert_eq!(files_with(&report, "did not repeat"), [""; 0]);
    assert!(!files_with(&report.join("timeline.svg"), "pause").is_empty(), "the trigger has fired");
}

#[test]
fn stored_runs_do_not_outlive_a_change_of_a_hidden_file() {
    let Some(application) = Application::new("hidden") else { return };
    application.write("check.sh", ". ./.settings; [ ! -e .broken ] && exit $STATUS");
    let explore = || {
        let output = in_folder(&application.0, "explore file.yaml --seeds 1 --out stored", &[]);
        (output.status.code(), err(&output).contains("reusing"))
    };
    application.write(".settings", "STATUS=0");
    assert_eq!([explore(), explore()], [(Some(0), false), (Some(0), true)]);
    application.write(".settings", "STATUS=1");
    assert_eq!(explore(), (Some(1), false));
    application.write(".settings", "STATUS=0");
    assert_eq!(explore(), (Some(0), false));
    application.write(".broken", "");
    assert_eq!(explore(), (Some(1), false));
}

#[test]
fn variables_that_double_are_refused_in_a_dockerfile_and_in_a_template() {
    let Some(application) = Application::new("expansion") else { return };
    let doubling = |start: &str, count| {
        (1..count).map(|n| format!("{start}V{n}=${{V{0}}}${{V{0}}}\n", n - 1)).collect::<String>()
    };
    application.write("compose.yaml", "services: {web: {build: .}}");
    application.write("Dockerfile", &format!("FROM alpine\nENV V0=abcd\n{}CMD true", doubling("ENV ", 99)));
    assert_says(&in_folder(&application.0, "new app.yaml --from compose.yaml", &[]), 2, "more than 16 MiB");
    application.write(".env", &format!("V0=abcd\n{}", doubling("", 15)));
    let repeated = r#"model.env={"A": "{% for n in range(9999) %}{{ env.V14 }}{% endfor %}"}"#;
    assert_says(&application.run(&[repeated]), 2, "more than 16 MiB");
}
