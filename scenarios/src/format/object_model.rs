//! The kind of object that a scenario's clients operate on.

use checks::consistency::linearizability;
use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;

/// Infers the object type for the linearizability check from the clients' operations.
pub(crate) fn object_model(clients: &[ClientConfig]) -> Result<linearizability::Model, String> {
    use linearizability::Model;
    let asks = || {
        let lines = clients.iter().flat_map(|group| &group.workload.operations);
        lines.filter(|(_, weight)| *weight > 0.0).map(|(ask, _)| *ask)
    };
    type Fits = fn(OperationKind) -> bool;
    let kinds: [(Model, Fits); 6] = [
        (Model::KeyValue, |ask| {
            matches!(
                ask,
                OperationKind::Read
                    | OperationKind::Write
                    | OperationKind::Cas
                    | OperationKind::Delete
                    | OperationKind::Append
            )
        }),
        (Model::Set, |ask| {
            matches!(ask, OperationKind::Read | OperationKind::Insert | OperationKind::Remove)
        }),
        (Model::Counter, |ask| {
            matches!(ask, OperationKind::Read | OperationKind::Increment | OperationKind::Decrement)
        }),
        (Model::Queue, |ask| matches!(ask, OperationKind::Enqueue | OperationKind::Dequeue)),
        (Model::Mutex, |ask| {
            matches!(ask, OperationKind::Acquire | OperationKind::Release | OperationKind::Lock)
        }),
        (Model::MultiRegister, |ask| matches!(ask, OperationKind::TxnWrite { .. })),
    ];
    kinds.iter().find(|(_, fits)| asks().all(fits)).map(|(model, _)| *model).ok_or_else(|| {
        "linearizability applies to one kind of object; these clients mix operations of several kinds, or append in \
         transactions. Remove the check or change the workload"
            .to_string()
    })
}
