"""A real nfs-ganesha for guests' disks."""

from lab import run, within


def ganesha(pool, folder, prefix=None, grace_seconds=0):
    """Exports a folder as /disks over NFSv4; `prefix` enters a network namespace other than the switch's."""
    prefix = prefix or ("ip", "netns", "exec", pool.switch)
    grace = f"Grace_Period = {grace_seconds}" if grace_seconds else "Graceless = true"
    (pool.work / "ganesha.conf").write_text(f"""
        NFS_CORE_PARAM {{ Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false;
                         Allow_Set_Io_Flusher_Fail = true; }}
        NFSV4 {{ {grace}; RecoveryRoot = {pool.work}/recovery; }}
        NFS_KRB5 {{ Active_krb5 = false; }}
        EXPORT {{ Export_Id = 1; Path = {folder}; Pseudo = /disks; Protocols = 4; Access_Type = RW; Squash = None;
                  SecType = sys; FSAL {{ Name = VFS; }} }}""")
    # An empty /run hides this machine's own portmapper.
    server = pool.spawn(*prefix, "unshare", "-m", "sh", "-c", "mount -t tmpfs none /run && exec ganesha.nfsd -F "
                        f"-f {pool.work}/ganesha.conf -L {pool.work}/ganesha.log -p /run/ganesha.pid")
    within(60, "the server listens", lambda: ":2049 " in run(*prefix, "ss", "-lnt").stdout)
    return server
