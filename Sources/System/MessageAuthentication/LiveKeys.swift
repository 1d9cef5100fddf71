package import LinuxPlatform

/// The keys in force, which a rotation replaces while threads use them.
package typealias LiveKeys = LiveValue<KeySet>
