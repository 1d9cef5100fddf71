import ArgumentParser
package import LabWorld

extension CephLayout: ExpressibleByArgument {}
extension GuestDriver: ExpressibleByArgument {}
extension LabLink: ExpressibleByArgument {}
extension LabMode: ExpressibleByArgument {}
extension LabStatefile: ExpressibleByArgument {}
extension Outage.Kind: ExpressibleByArgument {}
extension LabScenario.Kind: ExpressibleByArgument {}
extension ServerFault: ExpressibleByArgument {}
extension VMKernel.Kind: ExpressibleByArgument {}
