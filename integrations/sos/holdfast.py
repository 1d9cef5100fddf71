"""The plugin of sos report for Holdfast. It is installed as sos/report/plugins/holdfast.py."""

from shlex import quote

from sos.report.plugins import DebianPlugin, IndependentPlugin, Plugin, RedHatPlugin


# On Debian, sos 4.0 silently skips a plugin that is only marked as independent of the distribution.
class Holdfast(Plugin, IndependentPlugin, DebianPlugin, RedHatPlugin):
    """Runs `holdfast support-bundle`, which decides what is gathered and removes the secrets.

    The plugin copies nothing from /etc/holdfast or /var/lib/holdfast itself, because they hold the pool's key and the
    definitions of VMs.
    """

    short_desc = "Holdfast, high availability for virtual machines"
    plugin_name = "holdfast"
    profiles = ("cluster", "virt")
    packages = ("holdfast",)
    files = ("/etc/holdfast/holdfast.toml",)

    def setup(self):
        directory = self.get_cmd_output_path(name="bundle", make=False)
        self.get_cmd_output_path()
        days = 365 if self.get_option("all_logs") else 7
        self.add_cmd_output(f"holdfast support-bundle --days {days} --directory {quote(directory)}",
                            suggest_filename="holdfast_support-bundle")
