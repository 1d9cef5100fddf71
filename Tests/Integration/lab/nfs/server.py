"""A real nfs-ganesha for guests' disks."""

from lab import run, within


def ganesha(pool, folder, prefix=None, grace_seconds=0, version=4, path="/disks", privileged=False):
    """Exports a folder as `path`; `prefix` enters a network namespace other than the switch's.

    With `privileged`, it demands a source port below 1024, as Linux's nfsd does by default.
    """
    prefix = prefix or ("ip", "netns", "exec", pool.switch)
    grace = f"Grace_Period = {grace_seconds}" if grace_seconds else "Graceless = true"
    (pool.work / "ganesha.conf").write_text(f"""
        NFS_CORE_PARAM {{ Protocols = {version}; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false;
                         Allow_Set_Io_Flusher_Fail = true; Mount_Path_Pseudo = true; }}
        NFSV4 {{ {grace}; RecoveryRoot = {pool.work}/recovery; }}
        NFS_KRB5 {{ Active_krb5 = false; }}
        EXPORT {{ Export_Id = 1; Path = {folder}; Pseudo = {path}; Protocols = {version}; Access_Type = RW; Squash = None;
                  SecType = sys; PrivilegedPort = {privileged}; FSAL {{ Name = VFS; }} }}""")
    # An empty /run hides this machine's own portmapper.
    script, alone = "mount -t tmpfs none /run", []
    if pool.work.is_relative_to("/run"):
        script = f"cd {pool.work} && {script} && mount --no-canonicalize --mkdir --bind . {pool.work}"
    if version == 3:
        # NFSv3 needs a portmapper. In a PID namespace, that ends with the server.
        script, alone = script + " && mkdir /run/rpcbind && rpcbind", ["--pid", "--kill-child", "--mount-proc"]
    server = pool.spawn(*prefix, "unshare", "-m", *alone, "sh", "-c", f"{script} && exec ganesha.nfsd -F "
                        f"-f {pool.work}/ganesha.conf -L {pool.work}/ganesha.log -p /run/ganesha.pid")
    within(60, "the server listens", lambda: ":2049 " in run(*prefix, "ss", "-lnt").stdout)
    return server
