"""Parses the exports in the current folder. `cargo xtask readers` runs it."""
import base64, csv, itertools, json
import pandas
from google.protobuf import json_format
from junitparser import JUnitXml
from opentelemetry.proto.trace.v1.trace_pb2 import TracesData
from prometheus_client.openmetrics import parser as openmetrics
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

HISTOGRAM = "squall_operation_duration_seconds"


def parse_strictly(lines: list[str]) -> dict[str, list]:
    """Returns the samples of each family of an OpenMetrics document."""
    return {family.name: family.samples for family in openmetrics.text_string_to_metric_families("".join(lines))}


for name in ["run", "log", "services"]:
    curves = pandas.read_csv(f"{name}.timeseries")
    assert all(pandas.api.types.is_numeric_dtype(kind) for kind in curves.dtypes), curves.dtypes
    lines = open(f"{name}.openmetrics").readlines()
    # The parser takes the buckets of a histogram's second timestamp for duplicates, so it gets one timestamp at a time.
    head = [line for line in lines if line.startswith("#") and HISTOGRAM in line]
    histogram = (line for line in lines if line.startswith(HISTOGRAM))
    groups = itertools.groupby(histogram, lambda line: line.split()[-1])
    points = [parse_strictly([*head, *point, "# EOF\n"])[HISTOGRAM] for _, point in groups]
    samples = parse_strictly([line for line in lines if HISTOGRAM not in line])
    assert all(sample.timestamp is not None for family in samples.values() for sample in family)
    ok = [sample for sample in samples["squall_operations"] if sample.labels["outcome"] == "ok"]
    counts = [sample for point in points for sample in point if sample.name.endswith("_count")]
    assert [(one.timestamp, one.value) for one in counts] == [(one.timestamp, one.value) for one in ok], name
    seconds = curves["time_s"].diff().fillna(curves["time_s"])
    assert len(ok) == len(curves) + 1 and ok[-1].value == round((curves["ok_per_s"] * seconds).sum()) > 0, name
    print("openmetrics and timeseries of", name, len(curves), "intervals")

runs = pandas.read_csv("compared/runs.csv")
assert runs.groupby("network_link_latency_ms")["latency_ms_p50"].count().to_dict() == {1: 6, 2: 6}, runs
print("runs.csv", len(runs), "rows")

trace = trace_from_json(json.load(open("run.itf")))
print("itf", len(trace.states), "states")

rows = list(csv.reader(open("run.csv")))
assert all(len(row) == len(rows[0]) for row in rows)
print("csv", len(rows), "rows")

suites = JUnitXml.fromfile("gates.xml")
assert (suites.tests, suites.failures) == (1, 1), (suites.tests, suites.failures)
print("junit", suites.tests, "test")
