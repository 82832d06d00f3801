//! A replica's disk records. The paper's replicas keep all state in memory, and a replica that forgets what it signed
//! counts as Byzantine. In this model, replicas write that state to disk, so they can restart safely.

use std::sync::Arc;

use sim_core::Peer;

use super::message::{Proposal, Request, Sequence, Value, View};
use crate::kit::Command;
use crate::kit::wal::codec::{Reader, Writer};

/// A record in a replica's on-disk log.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Record {
    /// The replica entered a view, or voted for it and is waiting for it to start.
    View { view: View, is_changing: bool },
    /// The replica accepted a proposal.
    Accepted { sequence: Sequence, proposal: Proposal },
    /// The replica prepared its accepted proposal for this sequence number.
    Prepared { sequence: Sequence },
    /// The replica executed the next value in sequence.
    Executed { value: Value },
    /// The checkpoint at this sequence number became stable.
    Stable { sequence: Sequence },
    /// The replica installed the state of a stable checkpoint from another replica.
    State { sequence: Sequence, state: Arc<Vec<u8>> },
}

fn write_value(writer: &mut Writer<'_>, value: &Value) {
    writer.byte(u8::from(value.is_some()));
    if let Some(request) = value {
        writer.number(u64::from(request.client.raw()));
        request.command.write(writer);
    }
}

fn read_value(reader: &mut Reader<'_>) -> Option<Value> {
    if reader.byte()? == 0 {
        return Some(None);
    }
    let client = Peer::node(u32::try_from(reader.number()?).ok().filter(|raw| *raw <= u32::MAX / 2)?);
    Some(Some(Arc::new(Request { client, command: Command::read(reader)? })))
}

impl Record {
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        match self {
            Record::View { view, is_changing } => {
                writer.byte(u8::from(*is_changing));
                writer.number(*view);
            }
            Record::Accepted { sequence, proposal } => {
                writer.byte(2);
                writer.number(*sequence);
                writer.number(proposal.view);
                write_value(&mut writer, &proposal.value);
            }
            Record::Prepared { sequence } => {
                writer.byte(3);
                writer.number(*sequence);
            }
            Record::Executed { value } => {
                writer.byte(4);
                write_value(&mut writer, value);
            }
            Record::Stable { sequence } => {
                writer.byte(5);
                writer.number(*sequence);
            }
            Record::State { sequence, state } => {
                writer.byte(6);
                writer.number(*sequence);
                writer.bytes(state);
            }
        }
    }

    pub(super) fn read(bytes: &[u8]) -> Option<Record> {
        let mut reader = Reader(bytes);
        let record = match reader.byte()? {
            changing @ (0 | 1) => Record::View { view: reader.number()?, is_changing: changing == 1 },
            2 => {
                let (sequence, view) = (reader.number()?, reader.number()?);
                Record::Accepted { sequence, proposal: Proposal::new(view, read_value(&mut reader)?) }
            }
            3 => Record::Prepared { sequence: reader.number()? },
            4 => Record::Executed { value: read_value(&mut reader)? },
            5 => Record::Stable { sequence: reader.number()? },
            6 => Record::State { sequence: reader.number()?, state: Arc::new(reader.bytes()?.to_vec()) },
            _ => return None,
        };
        reader.is_empty().then_some(record)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sim_core::{Call, Key, Operation, Peer};

    use super::Record;
    use crate::consensus::pbft::message::{Proposal, Request};
    use crate::kit::Command;

    #[test]
    fn records_read_back_as_written() {
        let operation = Operation { key: Some(Key(3)), call: Call::Write(7.into()) };
        let command = Command { process: 300, serial: 6, operation };
        let value = Some(Arc::new(Request { client: Peer::node(200), command }));
        let records = [
            Record::View { view: 300, is_changing: true },
            Record::View { view: 3, is_changing: false },
            Record::Accepted { sequence: 9, proposal: Proposal::new(4, value.clone()) },
            Record::Accepted { sequence: 9, proposal: Proposal::new(4, None) },
            Record::Prepared { sequence: 1_000 },
            Record::Executed { value },
            Record::Stable { sequence: 128 },
            Record::State { sequence: 128, state: Arc::new(vec![1, 2, 3]) },
        ];
        for record in records {
            let mut bytes = Vec::new();
            record.write(&mut bytes);
            assert!((0..bytes.len()).all(|length| Record::read(&bytes[..length]).is_none()), "{record:?}");
            assert_eq!(Record::read(&bytes), Some(record));
        }
    }
}
