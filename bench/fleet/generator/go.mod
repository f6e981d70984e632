module menagerie/fleet

go 1.27
