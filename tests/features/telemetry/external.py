"""Calls a URL under OpenTelemetry's SDK: external.py http|grpc URL. Variables name the service and its collector."""

import sys
from importlib import import_module
from urllib.request import Request, urlopen

from opentelemetry._logs import SeverityNumber
from opentelemetry.propagate import inject
from opentelemetry.sdk._logs import LoggerProvider
from opentelemetry.sdk._logs.export import BatchLogRecordProcessor
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import PeriodicExportingMetricReader
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.trace import SpanKind, StatusCode

protocol, url = sys.argv[1:]


def exporters(signal):
    return import_module(f"opentelemetry.exporter.otlp.proto.{protocol}.{signal}_exporter")


traces = TracerProvider()
traces.add_span_processor(BatchSpanProcessor(exporters("trace").OTLPSpanExporter()))
logs = LoggerProvider()
logs.add_log_record_processor(BatchLogRecordProcessor(exporters("_log").OTLPLogExporter()))
metrics = MeterProvider([PeriodicExportingMetricReader(exporters("metric").OTLPMetricExporter())])

with traces.get_tracer("test").start_as_current_span("ask", kind=SpanKind.CLIENT) as span:
    headers = {}
    inject(headers)
    urlopen(Request(url, headers=headers)).read()
    span.set_attribute("sizes", [1, 2])
    span.set_status(StatusCode.ERROR, "too few")
    logs.get_logger("test").emit(body="asked", severity_number=SeverityNumber.WARN)
    metrics.get_meter("test").create_counter("asked").add(3)
    metrics.get_meter("test").create_histogram("weight").record(3)
