//! One suite for both the real tokio on Linux and this crate. Only the imports differ.
#![cfg_attr(target_os = "linux", expect(clippy::duplicate_mod, reason = "each side compiles the suite"))]

/// Declares tests that get an empty folder.
macro_rules! cases {
    ($(async fn $name:ident($folder:pat) $body:block)+) => {$(
        #[test]
        fn $name() {
            super::run(|$folder| async move {
                $body;
                Ok(())
            });
        }
    )+};
}

fn kind<T>(result: std::io::Result<T>) -> Option<std::io::ErrorKind> {
    result.err().map(|error| error.kind())
}

#[cfg(target_os = "linux")]
#[path = "."]
mod real {
    use tokio::{fs, net};

    mod files;
    mod sockets;

    fn run<F: Future<Output = squall_tokio::Result> + Send>(case: fn(std::path::PathBuf) -> F) {
        let (folder, runtime) = (
            tempfile::tempdir().unwrap(),
            tokio::runtime::Builder::new_current_thread().enable_all().build(),
        );
        let limited = async {
            tokio::time::timeout(std::time::Duration::from_secs(60), case(folder.path().into())).await
        };
        runtime.unwrap().block_on(limited).unwrap().unwrap();
    }
}

#[path = "."]
mod simulated {
    use squall_tokio::{fs, net};

    mod files;
    mod sockets;

    fn run<F: Future<Output = squall_tokio::Result> + Send + 'static>(case: fn(std::path::PathBuf) -> F) {
        let run = crate::harness::Run::new("", move |_, notes| async move {
            case("/tmp".into()).await.map(|()| notes.add(()))
        });
        assert_eq!(
            run.with("cluster.nodes=1").with("runtime=(strict: true, max_delay: 1ms)").all_notes(),
            ["()"]
        );
    }
}
