//! Runs one node of a compart deployment, with the same wire format, files, authentication and
//! metrics as a Node.js process (docs/reference/dfir.md#the-host). The generated `main` calls
//! [`main`].

mod clock;
mod disk;
pub mod evaluator;
mod event;
mod host;
mod log;
mod logger;
mod manifest;
mod marks;
mod metrics;
mod net;
mod node;
mod settings;
mod standalone;
mod status;
mod supervisor;
mod volume;
mod wire;

pub use evaluator::Program;
use host::Mode;
use manifest::Manifest;
use serde::Serialize;
use serde_json::json;
use settings::Settings;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use supervisor::Supervisor;

/// The reasons for which a node stays down.
#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
enum FailureKind {
    /// The program failed with `--on-fault stop`, or it fails without any input.
    Program,
    /// The same, for the limit on ticks without input. The program may well be correct.
    Limit,
    /// A write or a flush failed.
    Disk,
    /// The folder is damaged, lost, outdated, or that of another node.
    Log,
    Port,
    Bug,
}

impl FailureKind {
    fn because(self, reason: impl ToString) -> Failure {
        Failure { kind: self, message: reason.to_string() }
    }

    fn exit_status(self) -> u8 {
        match self {
            FailureKind::Program => 1,
            FailureKind::Limit => 3,
            FailureKind::Disk | FailureKind::Log | FailureKind::Port => 4,
            FailureKind::Bug => 70,
        }
    }
}

#[derive(Serialize)]
struct Failure {
    kind: FailureKind,
    message: String,
}

/// Runs the node that the command line names, and returns the exit status of `optimize node`.
pub fn main(program: Program) -> ExitCode {
    let arguments: Vec<String> =
        std::env::args_os().skip(1).map(|each| each.to_string_lossy().into()).collect();
    if arguments.iter().any(|each| each == "--help" || each == "-h") {
        print!("{}", standalone::HELP);
        return ExitCode::SUCCESS;
    }
    let manifest =
        serde_json::from_str::<Manifest>(program.manifest).expect("the manifest is well-formed");
    let manifest = Box::leak(Box::new(manifest));
    let status = if arguments == [supervisor::FLAG] {
        Supervisor::connect()
            .map(|(supervisor, settings)| {
                run(program, manifest, settings, Mode::Supervised(&supervisor))
            })
            .map_err(|error| format!("cannot reach the supervisor: {error}"))
    } else {
        standalone::read(manifest, &arguments)
            .map(|(settings, peers)| run(program, manifest, settings, Mode::Standalone(peers)))
    };
    ExitCode::from(status.unwrap_or_else(|message| {
        eprintln!("error: {message}");
        2
    }))
}

/// Serves the node, and reports its failure. Returns the exit status.
fn run(program: Program, manifest: &'static Manifest, settings: Settings, mode: Mode) -> u8 {
    let settings = &*Box::leak(Box::new(settings));
    let supervisor = if let Mode::Supervised(supervisor) = mode { Some(supervisor) } else { None };
    let served = catch_unwind(AssertUnwindSafe(|| {
        assert!(
            supervisor.is_none_or(|each| each.plan == manifest.plan),
            "the binary was built for another plan"
        );
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| FailureKind::Bug.because(error))?;
        let served = runtime.block_on(host::serve(program, manifest, settings, mode));
        // A name lookup that hangs must not delay the exit.
        runtime.shutdown_background();
        served
    }));
    let served = served.unwrap_or_else(|panic| {
        let text = panic
            .downcast_ref::<String>()
            .map(String::as_str)
            .or(panic.downcast_ref::<&str>().copied());
        Err(FailureKind::Bug.because(text.unwrap_or("a panic")))
    });
    served.unwrap_or_else(|failure| {
        logger::Logger::new(&settings.name)
            .error(json!({ "kind": failure.kind }), &failure.message);
        if let Some(supervisor) = supervisor {
            supervisor.send(json!({ "kind": "failed", "failure": failure }));
        }
        failure.kind.exit_status()
    })
}
