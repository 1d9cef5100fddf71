import ArgumentParser
package import LabWorld

extension CephLayout: ExpressibleByArgument {}
extension LabLink: ExpressibleByArgument {}
extension LabStatefile: ExpressibleByArgument {}
extension ServerFault: ExpressibleByArgument {}
