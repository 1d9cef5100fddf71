import ManagerAPI

/// A pool record as items: three for each VM, one for each line and outage of the history, and a few more.
extension PoolRecord {
    /// How the keys of definitions and needs begin; they are large, and change seldom.
    package static let definitionPrefix = "definition/"

    /// What turns `old` into this record.
    package func changes(since old: PoolRecord?, _ coding: any ItemCoding) throws(RecordError) -> [String:
        String]
    {
        var changes = ItemChanges(coding: coding)
        try changes.add("record", rest, was: old?.rest)
        try changes.add("settings", settings, was: old?.settings)
        try changes.add("released", released, was: old?.released)
        try changes.add("mirrors", mirrors, was: old?.mirrors)
        if history.entries != old?.history.entries { try changes.addEach("line/", lines, was: old?.lines) }
        if history.outages != old?.history.outages {
            try changes.addEach("outage/", outages, was: old?.outages)
        }
        try changes.add("failures", history.keptFailures, was: old?.history.keptFailures)
        func addEntry(_ name: String, _ new: VMEntry?, was former: VMEntry?) throws(RecordError) {
            let keys = Self.keys(of: name)
            try changes.add(keys.state, new.map(state), was: former.flatMap { old?.state(of: $0) })
            try changes.add(keys.needs, new?.needs, was: former?.needs)
            guard new?.definitionHash != former?.definitionHash else { return }
            changes.items[keys.text] = new.flatMap { definitions[$0.definitionHash] } ?? ItemChanges.removed
        }
        guard vms != old?.vms else { return changes.items }
        var formers = (old?.vms ?? [])[...]
        for vm in vms {
            while let gone = formers.first?.name, gone < vm.name {
                try addEntry(gone, nil, was: formers.removeFirst())
            }
            let former = formers.first?.name == vm.name ? formers.removeFirst() : nil
            if vm != former { try addEntry(vm.name, vm, was: former) }
        }
        for gone in formers { try addEntry(gone.name, nil, was: gone) }
        return changes.items
    }

    package init(_ old: PoolRecord?, after changes: ItemChanges) throws(RecordError) {
        guard let rest = try changes.value("record", was: old),
            let settings = try changes.value("settings", was: old?.settings)
        else { throw .malformed("its version or its settings are missing") }
        self = rest
        self.settings = settings
        released = try changes.value("released", was: old?.released)
        mirrors = try changes.value("mirrors", was: old?.mirrors)
        history.entries = old?.history.entries ?? []
        if !changes.keys(after: "line/").isEmpty {
            history.entries = try changes.values("line/", were: old?.lines).values.sorted {
                $0.number < $1.number
            }
        }
        history.keptFailures = try changes.value("failures", was: old?.history.keptFailures)
        history.keptOutages = old?.history.keptOutages
        if !changes.keys(after: "outage/").isEmpty {
            let all = try changes.values("outage/", were: old?.outages).values.sorted {
                $0.number < $1.number
            }
            history.keptOutages = all.isEmpty ? nil : all
        }
        let redefined = changes.keys(after: Self.definitionPrefix).map {
            String($0.unicodeScalars.prefix { $0 != "/" })
        }
        var (entries, texts) = ([String: VMEntry?](), [String: String]())
        for name in Set(changes.keys(after: "vm/") + redefined) {
            let (keys, former) = (Self.keys(of: name), old?.vm(name))
            var entry = try changes.value(keys.state, was: former)
            entry?.name = name
            entry?.needs = try changes.value(keys.needs, was: former?.needs)
            if let text = changes.items[keys.text], text != ItemChanges.removed {
                let hash = ContentHash.of(text)
                entry?.definitionHash = hash
                texts[hash] = text
            } else if entry?.definitionHash == "" {
                entry?.definitionHash = former?.definitionHash ?? ""
            }
            entries.updateValue(entry, forKey: name)
        }
        replaceVMs(of: old, replacing: entries, adding: texts)
    }

    private static func keys(of name: String) -> (state: String, needs: String, text: String) {
        ("vm/" + name, definitionPrefix + name + "/needs", definitionPrefix + name + "/text")
    }

    /// The VM's entry without the fields that are stored in its key or in its other items.
    private func state(of vm: VMEntry) -> VMEntry {
        var state = vm
        state.name = ""
        state.needs = nil
        if definitions[vm.definitionHash] != nil { state.definitionHash = "" }
        return state
    }

    private var rest: PoolRecord {
        var rest = self
        rest.replaceVMs(of: nil, replacing: [:], adding: [:])
        rest.settings = RecordSettings()
        rest.released = nil
        rest.mirrors = nil
        rest.history.entries = []
        rest.history.keptOutages = nil
        rest.history.keptFailures = nil
        return rest
    }

    private var outages: [String: VMOutage] {
        Dictionary(history.outages.map { ("\($0.number)", $0) }) { $1 }
    }

    private var lines: [String: HistoryEntry] {
        Dictionary(history.entries.map { ("\($0.number)", $0) }) { $1 }
    }
}
