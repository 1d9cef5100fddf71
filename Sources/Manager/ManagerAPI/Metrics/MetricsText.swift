package import DaemonAPI

/// Writes metric families in Prometheus' text format 0.0.4, or in OpenMetrics 1.0.
///
/// Names get the prefix `holdfast_`. A family without samples is left out.
package struct MetricsText {
    package typealias Labels = KeyValuePairs<String, String>

    package let isOpenMetrics: Bool
    /// The families so far.
    package private(set) var families = ""
    private var name = ""
    /// The head of the present family, until its first sample is written.
    private var head = ""

    package init(isOpenMetrics: Bool) { self.isOpenMetrics = isOpenMetrics }

    /// The whole exposition.
    package var complete: String { isOpenMetrics ? families + "# EOF\n" : families }

    package var contentType: String {
        isOpenMetrics
            ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
            : "text/plain; version=0.0.4; charset=utf-8"
    }

    /// Whether an HTTP Accept header ranks OpenMetrics at least as high as plain text.
    package static func prefersOpenMetrics(accept: String) -> Bool {
        var (open, plain) = (0.0, 0.0)
        for range in accept.lowercased().filter({ $0 != " " }).split(separator: ",") {
            let parts = range.split(separator: ";")
            let weight = parts.first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1
            if parts.first == "application/openmetrics-text" { open = max(open, weight) }
            if parts.first == "text/plain" || parts.first == "*/*" { plain = max(plain, weight) }
        }
        return open > 0 && open >= plain
    }

    /// Appends the `families` of another text in the same format.
    package mutating func append(families more: String) { families += more }

    /// Begins a gauge; `add` writes its samples.
    package mutating func gauge(_ name: String, _ help: String) { begin(name, "gauge", help) }

    /// Writes a gauge with one sample, unless its value is unknown.
    package mutating func gauge(_ name: String, _ help: String, _ value: (some MetricValue)?) {
        gauge(name, help)
        add([:], value)
    }

    /// Writes a gauge with one sample for each state, of which the present one is 1.
    package mutating func states(
        _ name: String,
        _ help: String,
        label: String,
        _ all: [String],
        _ present: String
    ) {
        gauge(name, help)
        for state in all { add([label: state], state == present) }
    }

    /// Begins a counter; `name` is without `_total`.
    package mutating func counter(_ name: String, _ help: String) {
        begin(isOpenMetrics ? name : name + "_total", "counter", help)
        self.name = "holdfast_\(name)_total"
    }

    /// Begins a histogram of seconds.
    package mutating func histogram(_ name: String, _ help: String) { begin(name, "histogram", help) }

    /// Writes a sample of the present family, unless its value is unknown.
    package mutating func add(_ labels: Labels, _ value: (some MetricValue)?) {
        if let value { line("", labels, value.metricText) }
    }

    /// Writes the samples of one histogram of the present family.
    package mutating func add(_ labels: Labels, histogram: HistogramReport) {
        var count: UInt64 = 0
        for (bound, inside) in zip(histogram.boundsMicroseconds, histogram.counts) {
            count &+= inside
            line("_bucket", labels, count.metricText, bound: Double(microseconds: bound).metricText)
        }
        count = histogram.counts.reduce(0, &+)
        line("_bucket", labels, count.metricText, bound: "+Inf")
        line("_sum", labels, Double(microseconds: histogram.sumMicroseconds).metricText)
        line("_count", labels, count.metricText)
    }

    private mutating func begin(_ name: String, _ type: String, _ help: String) {
        self.name = "holdfast_" + name
        head = "# HELP \(self.name) \(help)\n# TYPE \(self.name) \(type)\n"
    }

    private mutating func line(_ suffix: String, _ labels: Labels, _ value: String, bound: String? = nil) {
        families += head
        head = ""
        families += name
        families += suffix
        var isFirst = true
        for (key, text) in labels { label(key, text, &isFirst) }
        if let bound { label("le", bound, &isFirst) }
        families += isFirst ? " " : "} "
        families += value
        families += "\n"
    }

    private mutating func label(_ key: String, _ text: String, _ isFirst: inout Bool) {
        families += isFirst ? "{" : ","
        isFirst = false
        families += key
        families += "=\""
        if text.utf8.contains(where: { $0 == 0x22 || $0 == 0x5C || $0 == 0x0A }) {
            for scalar in text.unicodeScalars {
                if scalar == "\"" || scalar == "\\" || scalar == "\n" { families += "\\" }
                families.unicodeScalars.append(scalar == "\n" ? "n" : scalar)
            }
        } else {
            families += text
        }
        families += "\""
    }
}

/// What a sample can hold.
package protocol MetricValue {
    var metricText: String { get }
}

extension Bool: MetricValue { package var metricText: String { self ? "1" : "0" } }
extension Int: MetricValue { package var metricText: String { description } }
extension Int64: MetricValue { package var metricText: String { description } }
extension UInt64: MetricValue { package var metricText: String { description } }

extension Double: MetricValue {
    package var metricText: String { description }

    /// The time in seconds.
    package init(microseconds: some BinaryInteger) { self = Double(microseconds) / 1e6 }
    /// The time in seconds.
    package init?(milliseconds: (some BinaryInteger)?) {
        guard let milliseconds else { return nil }
        self = Double(milliseconds) / 1e3
    }
}
