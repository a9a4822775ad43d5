module example.org/ashlar/clients/go

go 1.27
