"""Parses the exports in the current folder. `cargo xtask readers` runs it."""
import base64, csv, json
from google.protobuf import json_format
from junitparser import JUnitXml
from opentelemetry.proto.trace.v1.trace_pb2 import TracesData
from prometheus_client.parser import text_string_to_metric_families
from itf_py import trace_from_json

for name in ["run.otlp", "services.otlp"]:
    document = json.load(open(name))
    # Protobuf's own mapping has base64 where OTLP has hexadecimal digits.
    for resource in document["resourceSpans"]:
        for span in resource["scopeSpans"][0]["spans"]:
            for key, size in [("traceId", 16), ("spanId", 8), ("parentSpanId", 8)]:
                if key in span:
                    raw = bytes.fromhex(span[key])
                    assert len(raw) == size, (name, key)
                    span[key] = base64.b64encode(raw).decode()
    spans = json_format.ParseDict(document, TracesData())
    print(name, sum(len(one.scope_spans[0].spans) for one in spans.resource_spans), "spans")

families = {family.name: family for family in text_string_to_metric_families(open("run.prometheus").read())}
assert families["squall_operation_duration_seconds"].type == "histogram", families.keys()
print("prometheus", len(families["squall_metric"].samples), "metrics")

trace = trace_from_json(json.load(open("run.itf")))
print("itf", len(trace.states), "states")

rows = list(csv.reader(open("run.csv")))
assert all(len(row) == len(rows[0]) for row in rows)
print("csv", len(rows), "rows")

suites = JUnitXml.fromfile("gates.xml")
assert (suites.tests, suites.failures) == (1, 1), (suites.tests, suites.failures)
print("junit", suites.tests, "test")
